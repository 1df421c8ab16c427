import MemberCore
import Net
import Raft
import Replication
import Scheduling
import Services
import Store
import Synchronization

/// Collects what the services of a member ask for in a pass, and tells them the time.
final class SimulatedEngine: Engine {
    enum Request {
        case propose(ProposedEntry)
        case proposeWhileLeading(Term, ProposedEntry)
        case readIndex(UInt64, ReadSubject)
        case renewAtLeader(UInt64, lease: Int64)
        case work(UInt64, SlowWork)
        /// From the flush, for the services.
        case compacted(through: Int64)
    }

    private let member: MemberStatus
    private let requests = Mutex<[Request]>([])
    private let nanoseconds = Atomic<Int64>(0)

    init(_ member: MemberStatus) { self.member = member }

    var now: MonotonicTime {
        get { MonotonicTime(nanoseconds: nanoseconds.load(ordering: .relaxed)) }
        set { nanoseconds.store(newValue.nanoseconds, ordering: .relaxed) }
    }

    func removeRequests() -> [Request] { requests.withLock { exchange(&$0, with: []) } }

    func add(_ request: Request) { requests.withLock { $0.append(request) } }

    func propose(_ id: UInt64, _ data: [UInt8]) {
        add(.propose(ProposedEntry(tag: id, data: data)))
    }

    func proposeWhileLeading(_ term: Term, _ id: UInt64, _ data: [UInt8]) {
        add(.proposeWhileLeading(term, ProposedEntry(tag: id, data: data)))
    }

    func readIndex(_ token: UInt64, of subject: ReadSubject) { add(.readIndex(token, subject)) }

    func askLeader(_ id: UInt64, _ request: LeaderQuery) {
        guard case .keepAlive(let lease) = request else { unexpected(request) }
        add(.renewAtLeader(id, lease: lease))
    }

    func work(_ id: UInt64, _ work: SlowWork, in lane: Lane) {
        add(.work(id, work))
    }

    func proposeConfigurationChange(_ id: UInt64, _ change: MembershipChange) { unexpected(change) }
    func perform(_ id: UInt64, _ operation: MaintenanceOperation) { unexpected(operation) }
    func transferLeadership(to target: MemberID) { unexpected(target) }

    private func unexpected(_ request: Any) -> Never {
        fatalError("The services have asked for \(request), which no call of a simulated client needs.")
    }

    var status: EngineStatus {
        let standing = member.standing
        return EngineStatus(
            leader: standing.leader, term: standing.term, committed: standing.committed,
            applied: member.appliedIndex, hasOfferedLeadership: standing.hasOfferedLeadership,
            durable: member.durableIndex, unavailability: standing.health.unavailability,
            expectedWait: standing.health.expectedWait, hungLoop: standing.health.hungLoop)
    }

    var decidesAlone: Bool { member.allowsLocalReads }
    var lacksReadIndex: Bool { member.lacksReadIndex }
    var progress: [MemberID: LogIndex] { member.progress }
    let activePeers: [MemberID: MonotonicTime] = [:]
    let peerPrograms: [MemberID: PeerProgram?] = [:]
    let backendSize = BackendSize()
}
