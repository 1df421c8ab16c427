import Raft
import Synchronization
import Time

/// Says which members are heard, and what they run. The transport writes it, and any thread may read it.
///
/// A member is active while a stream from it is up, which a silent one does not stay (`PeerSettings`). (etcd
/// also counts successful writes. But the kernel takes bytes for a stopped process for hours.)
package final class PeerLinks: Sendable {
    /// Since when each active member is; no entry for the others. The lock is held for a look-up or one
    /// change.
    private let active = Mutex<[MemberID: MonotonicTime]>([:])
    private let known = Mutex<[MemberID: PeerProgram?]>([:])

    package init() {}

    /// Since when the member is heard without a break; nil when it is not.
    package func activeSince(_ id: MemberID) -> MonotonicTime? { active.withLock { $0[id] } }

    /// Every member that is heard, this one never among them.
    package var activeMembers: [MemberID: MonotonicTime] { active.withLock { $0 } }

    /// What every other member runs. It is nil while the member has no stream open to this one, because its
    /// program may be swapped then.
    package var programs: [MemberID: PeerProgram?] { known.withLock { $0 } }

    package func set(_ program: PeerProgram?, of id: MemberID) { known.withLock { $0[id] = .some(program) } }

    package func removeProgram(of id: MemberID) { known.withLock { _ = $0.removeValue(forKey: id) } }

    package func activate(_ id: MemberID, at time: MonotonicTime) {
        active.withLock { if $0[id] == nil { $0[id] = time } }
    }

    package func deactivate(_ id: MemberID) { active.withLock { $0[id] = nil } }
}
