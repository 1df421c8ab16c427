import Raft

/// Decides which snapshot file is sent to which member.
///
/// A member gets the newest recorded file if that serves it, and otherwise waits for the next one. Every
/// request is answered once. A file that is being sent is kept until `sent`.
package struct PeerSnapshots {
    /// The conditions that a file has to meet for a member.
    package struct Want: Equatable, Sendable {
        package var member: MemberID
        /// The leader keeps the entries after this index. An older state might leave a gap.
        package var reaching: LogIndex
        /// The index of a state whose configuration contains the member. If a later configuration does not,
        /// the member was removed.
        var named: LogIndex

        package init(member: MemberID, reaching: LogIndex, named: LogIndex) {
            self.member = member
            self.reaching = reaching
            self.named = named
        }

        /// A file carries the configuration as of its index:
        ///
        /// 1. A file is written at index 100. At 101 a member is added.
        /// 2. It is sent the file, whose configuration does not hold it, and cannot be a member by it.
        func isServed(by file: SnapshotMetadata) -> Bool {
            file.id.index >= reaching && file.configuration.members.contains(member)
        }
    }

    /// The members that get the newest file, and those that get none.
    package struct Verdict: Equatable {
        package var served: [MemberID] = []
        /// These are no longer members.
        package var refused: [MemberID] = []
    }

    /// The newest file that the log has recorded, written by this member or received.
    package private(set) var newest: SnapshotMetadata?
    private var waiting: [Want] = []
    private var sending: [MemberID: EntryID] = [:]
    /// The members that were given the file which was given last.
    private var given: [MemberID: EntryID] = [:]

    package init(newest: SnapshotMetadata?) { self.newest = newest }

    /// The files that are being sent and must not be removed.
    package var held: Set<EntryID> { Set(sending.values) }

    package var isAwaited: Bool { !waiting.isEmpty }

    /// Whether `member` was given the newest file before. If it asks again, the transfer has failed, and
    /// damage in the file may be the reason.
    package func wasNewestGiven(to member: MemberID) -> Bool { newest != nil && given[member] == newest?.id }

    /// Returns the file for the member, or nil when it has to wait for the next one.
    package mutating func take(_ want: Want) -> SnapshotMetadata? {
        // A new request of a member ends the transfer before.
        sending[want.member] = nil
        waiting.removeAll { $0.member == want.member }
        if let newest, want.isServed(by: newest) {
            give(newest, to: want.member)
            return newest
        }
        waiting.append(want)
        return nil
    }

    /// Has to be called when a file is recorded. Returns the members that it serves and those that no file
    /// will serve; the others wait on.
    package mutating func recorded(_ metadata: SnapshotMetadata) -> Verdict {
        if newest.map({ $0.id.index <= metadata.id.index }) ?? true { newest = metadata }
        var verdict = Verdict()
        guard let newest else { return verdict }
        waiting.removeAll { want in
            if want.isServed(by: newest) {
                verdict.served.append(want.member)
                return true
            }
            guard newest.id.index >= max(want.named, want.reaching) else { return false }
            verdict.refused.append(want.member)
            return true
        }
        for member in verdict.served { give(newest, to: member) }
        return verdict
    }

    private mutating func give(_ file: SnapshotMetadata, to member: MemberID) {
        sending[member] = file.id
        given = given.filter { $0.value == file.id }
        given[member] = file.id
    }

    /// Has to be called when the next file cannot be written. Returns the members that waited for it.
    package mutating func failed() -> [MemberID] {
        defer { waiting = [] }
        return waiting.map(\.member)
    }

    package mutating func sent(to member: MemberID) { sending[member] = nil }

    /// Has to be called when the newest file is found missing or damaged.
    package mutating func forgetNewest() { newest = nil }
}
