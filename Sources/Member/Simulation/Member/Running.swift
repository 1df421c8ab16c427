import Archive
import Backend
import Journal
import MVCC
import Net
import Pacing
import Raft
import Recovery
import Replication
import RunningMember
import Services
import Store
import Supervision
import Telemetry
import Transfer

/// The memory of a running member, which a crash loses.
///
/// The workers, their drivers and the mailboxes are the daemon's own.
final class Running {
    let boot: BootID
    let links: MemberLinks
    let assembly: MemberAssembly
    let failurePolicy: FailurePolicy
    let recorder: Recorder
    /// The doorbell of each `SimulatedThread`, and whether that runs or waits for a processor.
    let bells: [Doorbell]
    var isAwake = SimulatedThread.allCases.map { _ in false }
    /// Whether guests may send for the peers thread.
    var lendsPeers = false
    /// The last time of the replica's alarm for which a timer was set, and when that rings.
    var alarm: (time: MonotonicTime, due: Moment)?

    /// The replica as it was after the turn that the checkers are looking at.
    var observed: Replica?
    var beforeTurn: (status: Node.Status, voters: [MemberID])
    var leads = false
    /// For the last term that it has won.
    var leaderChecker: LeaderChecker?
    var readChecker = ReadChecker()
    var durableChecker = DurableChecker()
    /// A snapshot that it has received, and is going to receive once more.
    var repeated: SnapshotStream?
    /// The last term in which a client has read here because another member leads a later one.
    var probedTerm: Term?
    var hasAbandoned = false

    /// Like the other drivers, it is made when its thread first runs.
    var journal: JournalDriver?
    /// The last entry that the journal worker has synced; nil before its first.
    var synced: LogIndex?
    lazy var catchUp = assembly.makeCatchUpDriver()

    let machine: StateMachine
    var isApplyPaused = false
    var appliesSinceCompared = 0

    var flush: FlushDriver?
    /// The next turn of that driver. Turns that it has overtaken are left out.
    var nextFlush: Moment?
    /// Until then the disk is busy with the last flush.
    var flushEnds = Moment.start

    /// The last flushes in which a compaction could have gone on, and has not.
    var idleFlushCount = 0

    lazy var snapshots = assembly.makeSnapshotDriver(into: recorder.member.snapshots)
    /// True from the beginning of a snapshot file until it is written.
    var holdsImage = false
    /// The file that is written, and not finished.
    var draft: SnapshotWriter?
    /// The bytes that each of its steps has read, for the steps whose time has not passed yet.
    var draftSteps: ArraySlice<Int> = []

    /// True from the image until the rest behind the file is over.
    var isDrafting = false
    /// The snapshot that the replica was told to be on its way.
    var incoming: SnapshotStream?

    var receivedCount = 0
    let archive: (timeline: Timeline, archiver: Archiver)?

    // Clients, and requests of its own.
    let reader: KeyspaceReader
    let loop: SimulatedLoop
    var ids: RequestIDs
    var isReady = false
    let supervision: SimulatedSupervision

    /// Puts the workers of `member` together from what its start has found.
    init(_ member: Member, _ booted: consuming Boot, _ settings: MemberSettings) throws {
        let (scenario, serving) = (member.cluster.scenario, member.cluster.serving)
        let store = try MemberStore(
            booted.keyspace, booted.state, localID: member.id, clusterID: member.cluster.id,
            minimumTTL: scenario.minimumTTL, tokens: .simple(SimpleTokens(timeToLive: .seconds(86_400))))
        if let patience = serving.patience {
            store.keyspace.needed.patience = patience
            store.keyspace.needed.setSpaceShort(true)
        }
        boot = BootID(member: member.place, number: member.boots)
        let source = RequestIDs.Boot(
            member: member.id, microseconds: member.clock(at: member.cluster.now),
            drawn: scenario.isOld ? RequestIDs.cycle - 10 : 0)
        ids = source.ids(loop: Switchboard.peersLoop)
        recorder = Recorder(member, SimulatedRecordCache(member, boot))
        let pacer = Pacer(scenario.pacing) { [clock = member.cluster.clock] in clock.now }
        member.disk.pace(by: pacer)
        links = try MemberLinks(
            settings, store, on: member.recovery.volume, after: booted, pacer: pacer,
            boot: source,
            in: recorder.surroundings)
        bells = links.switchboard.simulatedBells
        machine = links.makeMachine(booted.state)
        if let size = serving.previousBytesMax { machine.previousBytesMax = size }
        failurePolicy = FailurePolicy(after: booted.start, store.membership, on: links.volume, mayHeal: true)
        archive = try member.makeArchive(machine, after: booted, pacer: pacer)
        archive?.timeline.followWAL { [status = links.status] in status.durableIndex }
        assembly = try recorder.assemble(booted, links, Unshared(machine))
        let replica = assembly.workers.replica.work { $0.worker.replica }
        beforeTurn = (replica.status, replica.configuration.voters)
        supervision = SimulatedSupervision(member, links)
        reader = store.keyspace.makeReader()
        loop = SimulatedLoop(recorder, boot, links)
    }

    /// Has to be called before a turn of the journal thread.
    func enterJournalThread() {
        guard journal == nil else { return }
        journal = assembly.makeJournalDriver { [timeline = archive?.timeline] in timeline?.claims ?? [] }
    }

    /// Has to be called before a turn of the flush thread.
    func enterFlushThread() { if flush == nil { flush = assembly.makeFlushDriver() } }

    var workers: GuestTurns.Workers { assembly.workers }
    var store: MemberStore { links.store }
    var status: MemberStatus { links.status }
    var switchboard: Switchboard { links.switchboard }
    var supervisor: Supervisor { supervision.driver.supervisor }
    var replica: Replica { observed ?? workers.replica.work { $0.worker.replica } }
    var claims: SegmentClaims { workers.replica.work { $0.worker.claims } }
    var keyspace: Keyspace { store.keyspace }
    var lessor: Lessor { store.lessor }
    var membership: Membership { store.membership }
    var published: LogIndex { status.appliedIndex }
    var isAheadOfWAL: Bool { status.appliedIndex > status.durableIndex }
}

/// Lets the checkers keep the state machine, which in the daemon belongs to the apply worker alone.
private struct Unshared<Value>: @unchecked Sendable {
    // @unchecked: a run has one thread.
    let value: Value

    init(_ value: Value) { self.value = value }
}

extension Recorder {
    fileprivate var surroundings: Surroundings {
        Surroundings(
            now: { [self] in member.now }, timeOfDay: { [self] in member.timeOfDay },
            isDatabaseCold: { [self] in records.isCold }, fail: fail,
            logger: Member.logger, metrics: Member.metrics, witness: self)
    }

    fileprivate func assemble(
        _ booted: consuming Boot, _ links: MemberLinks, _ machine: Unshared<StateMachine>
    )
        throws -> MemberAssembly
    {
        links.switchboard.peersLoan.visit = { [self, peers = links.switchboard.peers] in
            var inputs: [PeersInput] = []
            peers.drainLeft(into: &inputs)
            steps += inputs.map { .tookByPeers($0) }
        }
        let apply = ApplyDriver(machine.value, links, snapshots: member.snapshots, observer: self)
        return try MemberAssembly(booted, links, apply: apply)
    }
}

extension Switchboard {
    /// In the order of `SimulatedThread`.
    fileprivate var simulatedBells: [Doorbell] {
        [replicaBell, journalBell, catchUpBell, applyBell, flushBell, snapshotBell, loopBells[0], peersBell]
            + passwords.bells + jobs.bells
    }
}
