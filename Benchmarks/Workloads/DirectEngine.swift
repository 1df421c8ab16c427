import Net
import Raft
import Replication
import Scheduling
import Services
import Store
import Synchronization

/// A single member without a log: what is proposed, and what asks to be read, waits until it is taken. Puts,
/// Txns and Ranges need no more.
final class DirectEngine: Engine {
    /// What waits.
    struct Waiting {
        var entries: [Entry] = []
        var tokens: [UInt64] = []
    }

    private let waiting = Mutex(Waiting())

    /// Exchanges what waits for `emptied`.
    func take(into emptied: inout Waiting) {
        waiting.withLock { swap(&$0, &emptied) }
    }

    func propose(_ id: UInt64, _ data: [UInt8]) {
        waiting.withLock { $0.entries.append(Entry(id: .zero, data: data)) }
    }

    func readIndex(_ token: UInt64, of subject: ReadSubject) { waiting.withLock { $0.tokens.append(token) } }

    func proposeWhileLeading(_ term: Term, _ id: UInt64, _ data: [UInt8]) {
        propose(id, data)
    }

    func proposeConfigurationChange(_ id: UInt64, _ change: MembershipChange) { refuse() }
    func perform(_ id: UInt64, _ operation: MaintenanceOperation) { refuse() }
    func askLeader(_ id: UInt64, _ request: LeaderQuery) { refuse() }
    func work(_ id: UInt64, _ work: SlowWork, in lane: Lane) { refuse() }
    func transferLeadership(to target: MemberID) { refuse() }

    private func refuse() -> Never { preconditionFailure("no workload asks for it") }

    let status = EngineStatus(leader: LocalStore.member, term: Term(2))
    /// Reads are measured with their round, as in a cluster.
    let decidesAlone = false
    let lacksReadIndex = false
    let peerPrograms: [MemberID: PeerProgram?] = [:]
    let activePeers: [MemberID: MonotonicTime] = [:]
    let progress: [MemberID: LogIndex] = [:]
    let backendSize = BackendSize(total: 65_536, inUse: 16_384)
}
