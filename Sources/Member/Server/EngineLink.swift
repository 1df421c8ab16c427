import Backend
import Journal
import MVCC
import MemberCore
import Net
import Pacing
import Peers
import Raft
import Replication
import Scheduling
import Services
import Store
import Synchronization

/// Connects the services with the other threads (`Engine`). All event loops share it.
///
/// The proposals of one pass of an event loop are collected and sent at its end as one batch. So each pass
/// takes one lock and causes one wake-up, however many requests it has read.
final class EngineLink: Engine {
    private struct Gathered {
        var proposals: [ProposedEntry] = []
        /// Reads that may be answered in this pass (`MemberStatus.allowsLocalReads`).
        var readableNow: [UInt64] = []
    }

    let guests: GuestTurns
    private let switchboard: Switchboard
    private let memberStatus: MemberStatus
    private let sizes: BackendSizes
    private let links = Mutex<PeerLinks?>(nil)
    private let passwordTimeout: Duration
    /// One for each loop number. Only that loop uses it, so that no thread ever waits for the lock.
    private let gathered: [Slot]

    private final class Slot: Sendable {
        let gathered = Mutex(Gathered())
    }

    /// `passwordTimeout` is the time for which a call waits until its password is hashed or checked.
    init(
        switchboard: Switchboard, guests: GuestTurns, status: MemberStatus, sizes: BackendSizes,
        passwordTimeout: Duration
    ) {
        self.guests = guests
        self.switchboard = switchboard
        self.passwordTimeout = passwordTimeout
        memberStatus = status
        self.sizes = sizes
        gathered = (0..<RequestIDs.loopsMax).map { _ in Slot() }
    }

    var status: EngineStatus { memberStatus.standing }
    var decidesAlone: Bool { memberStatus.allowsLocalReads }
    var lacksReadIndex: Bool { memberStatus.lacksReadIndex }
    var backendSize: BackendSize { sizes.current }
    var progress: [MemberID: LogIndex] { memberStatus.progress }

    var activePeers: [MemberID: MonotonicTime] { links.withLock { $0 }?.activeMembers ?? [:] }

    var peerPrograms: [MemberID: PeerProgram?] { links.withLock { $0 }?.programs ?? [:] }

    /// Has to be called at each tick of that event loop.
    func beat(loop: Int) { memberStatus.loops[loop].beat() }

    /// Sets the connections to the other members.
    func connect(_ links: PeerLinks) { self.links.withLock { $0 = links } }

    func propose(_ id: UInt64, _ data: [UInt8]) {
        gathered[RequestIDs.loop(of: id)].gathered.withLock {
            $0.proposals.append(ProposedEntry(tag: id, data: data))
        }
    }

    func proposeWhileLeading(_ term: Term, _ id: UInt64, _ data: [UInt8]) {
        let event = Replica.Event.proposeWhileLeading(term, [ProposedEntry(tag: id, data: data)])
        switchboard.deliver(.event(event), to: switchboard.replica)
    }

    func proposeConfigurationChange(_ id: UInt64, _ change: MembershipChange) {
        let event = Replica.Event.proposeConfigurationChange(tag: id, change.proposal(id: id))
        switchboard.deliver(.event(event), to: switchboard.replica)
    }

    func readIndex(_ token: UInt64, of subject: ReadSubject) {
        if memberStatus.allowsLocalReads {
            gathered[RequestIDs.loop(of: token)].gathered.withLock { $0.readableNow.append(token) }
        } else {
            switchboard.deliver(.event(.readIndex(token: token, of: subject)), to: switchboard.replica)
        }
    }

    func perform(_ id: UInt64, _ operation: MaintenanceOperation) {
        if !switchboard.maintenance.push(.perform(id: id, operation)) {
            switchboard.tell(waiterOf: id, .performed(id, .failed("etcdserver: too many requests")))
        }
    }

    func askLeader(_ id: UInt64, _ request: LeaderQuery) {
        if !switchboard.peers.push(.askLeader(id: id, request)) {
            switchboard.tell(waiterOf: id, .leaderAnswered(id, .failed(.timedOut)))
        }
    }

    func work(_ id: UInt64, _ work: SlowWork, in lane: Lane) {
        let queue = if case .job = work { switchboard.jobs } else { switchboard.passwords }
        // An event loop has only one job there at a time, which may wait for as long as its client does.
        let mayWait = queue === switchboard.jobs && RequestIDs.loop(of: id) != Switchboard.peersLoop
        let deadline = mayWait ? MonotonicTime(nanoseconds: .max) : .now() + passwordTimeout
        if !queue.add(work, for: id, in: lane, deadline: deadline) {
            switchboard.tell(waiterOf: id, .worked(id, .refused("etcdserver: too many requests")))
        }
    }

    func transferLeadership(to target: MemberID) {
        switchboard.deliver(.event(.transferLeadership(to: target)), to: switchboard.replica)
    }

    /// Lets Raft choose the next leader among these voters.
    func handOver(among heirs: [MemberID]) {
        switchboard.deliver(.event(.handOver(.leaving, among: heirs)), to: switchboard.replica)
    }

    /// Sends the proposals of this pass, and returns the reads that may be answered in it.
    func endOfPass(loop: Int) -> [UInt64] {
        let pass: Gathered? = gathered[loop].gathered.withLock { slot in
            if slot.proposals.isEmpty && slot.readableNow.isEmpty { return nil }
            var taken = Gathered()
            swap(&slot, &taken)
            return taken
        }
        guard let pass else { return [] }
        if let first = pass.proposals.first, !guests.give(.proposals(pass.proposals), as: .loop) {
            switchboard.tell(waiterOf: first.tag, .dropped(pass.proposals.map(\.tag), .tooManyRequests))
        }
        return pass.readableNow
    }
}

/// Sizes of the database file as of the last flush, plus the pages that the next one needs at least.
final class BackendSizes: Sendable {
    private static let pageSize = 4096

    private let backlogs: Backlogs
    private let total = Atomic<Int64>(0)
    private let inUse = Atomic<Int64>(0)
    private let capacity = Atomic<Int64>(.max)
    private let deletedRevision = Atomic<Int64>(.min)

    init(_ backlogs: Backlogs) { self.backlogs = backlogs }

    var current: BackendSize {
        let isOutdated = backlogs.isCatchingUp(deletedRevision: deletedRevision.load(ordering: .acquiring))
        // In this order no record counts twice, because a flush lowers the second number first.
        let flushed = inUse.load(ordering: .acquiring)
        let used = flushed + Int64(backlogs.keyspace.unflushedBytes / Self.pageSize * Self.pageSize)
        var size = BackendSize(
            total: max(total.load(ordering: .relaxed), used), inUse: used,
            capacity: capacity.load(ordering: .relaxed))
        size.isOutdated = isOutdated
        return size
    }

    /// The file as it is, and as a defragmentation would write it. Unflushed values may not shrink.
    var packed: (file: PackedSize, copy: PackedSize) {
        let (environment, unflushed) = (backlogs.keyspace.environment, backlogs.keyspace.unflushedBytes)
        return (environment.sizeOnDisk, environment.defragmentedSize + PackedSize(unflushed))
    }

    func publish(_ size: BackendSize) {
        total.store(size.total, ordering: .relaxed)
        inUse.store(size.inUse, ordering: .releasing)
        capacity.store(size.capacity, ordering: .relaxed)
        deletedRevision.store(backlogs.keyspace.deletedRevision, ordering: .releasing)
    }
}
