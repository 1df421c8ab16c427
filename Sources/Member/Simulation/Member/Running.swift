import Archive
import Backend
import Drivers
import Journal
import MVCC
import MemberCore
import Net
import Pacing
import Raft
import Replication
import Services
import Store
import Telemetry
import Transfer

/// The memory of a running member, which a crash loses.
///
/// The workers, their drivers and the mailboxes are the daemon's own.
final class Running {
    let boot: BootID
    let store: MemberStore
    let status = MemberStatus()
    let backlogs: Backlogs
    let switchboard: Switchboard
    let guests: GuestTurns
    let workers: GuestTurns.Workers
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

    var journal: JournalDriver
    /// The last entry that the journal worker has synced; nil before its first.
    var synced: LogIndex?
    var catchUp: CatchUpDriver

    let machine: StateMachine
    var isApplyPaused = false
    var appliesSinceCompared = 0

    var flushWorker: FlushWorker
    /// The next step of that worker. Steps that it has overtaken are left out.
    var nextFlush: Moment?
    /// Until then the disk is busy with the last flush.
    var flushEnds = Moment.start
    var waitingSnapshots = 0
    /// The last flushes in which a compaction could have gone on, and has not.
    var idleFlushCount = 0

    var snapshotWorker: SnapshotWorker
    var outbox = Outbox()
    var nextLook = Moment.start
    /// The state for the next snapshot file.
    var image: DatabaseImage?
    /// The snapshot file that is being written.
    var draft: SnapshotWriter?
    var draftCost = SnapshotCost()
    /// The bytes that each of its steps has read, for the steps whose time has not passed yet.
    var draftSteps: ArraySlice<Int> = []
    var draftPace: SnapshotPace?
    /// True from the image until the rest behind the file is over.
    var isDrafting = false
    /// The snapshot that the replica was told to be on its way.
    var incoming: SnapshotStream?
    let loadedSnapshot: LoadedSnapshot
    var receivedCount = 0
    let archive: (timeline: Timeline, archiver: Archiver)?

    // Clients, and requests of its own.
    let reader: KeyspaceReader
    let loop: SimulatedLoop
    var ids: RequestIDs
    var isReady = false
    var supervision: Member.Supervision

    /// Puts the workers of `member` together from what its start has found.
    init(_ member: Member, _ booted: consuming Boot, _ settings: MemberSettings) throws {
        let (scenario, serving) = (member.cluster.scenario, member.cluster.serving)
        let replica = try Replica(settings.replica, start: booted.start)
        loadedSnapshot = LoadedSnapshot(compression: booted.environment.compression)
        store = try MemberStore(
            booted.keyspace, booted.state, localID: member.id, clusterID: member.cluster.id,
            minimumTTL: scenario.minimumTTL, tokens: .simple(SimpleTokens(timeToLive: .seconds(86_400))))
        status.isStateUnproved = member.hasKeptState
        supervision = member.makeSupervision(
            isHealing: member.isHealing, hasKeptState: status.isStateUnproved)
        boot = BootID(member: member.place, number: member.boots)
        let source = RequestIDs.Boot(
            member: member.id, microseconds: member.clock(at: member.cluster.now),
            drawn: scenario.isOld ? RequestIDs.cycle - 10 : 0)
        ids = source.ids(loop: RequestIDs.loopsMax - 1)
        beforeTurn = (replica.status, replica.configuration.voters)
        let recorder = Recorder(member, SimulatedRecordCache(member, boot))
        let demand = FlushDemand(
            keyspace: store.keyspace, policy: scenario.flushPolicy, membership: store.membership)
        let switchboard = try recorder.makeSwitchboard(demand)
        (self.recorder, self.switchboard, bells) = (recorder, switchboard, switchboard.simulatedBells)
        let machine = StateMachine(store, booted.state, boot: source) { [weak switchboard] in
            switchboard?.tellLoops(.compacted(through: $0))
        }
        self.machine = machine
        if let size = serving.previousBytesMax { machine.previousBytesMax = size }
        if let patience = serving.patience {
            store.keyspace.needed.patience = patience
            store.keyspace.needed.setSpaceShort(true)
        }
        let pacer = Pacer(scenario.pacing) { [clock = member.cluster.clock] in clock.now }
        member.disk.pace(by: pacer)
        backlogs = Backlogs(pacer, keyspace: store.keyspace, status: status)
        guests = GuestTurns(switchboard: switchboard, backlogs: backlogs, boot: source)
        workers = recorder.makeWorkers(
            settings, replica, Unshared(machine), store, backlogs, loadedSnapshot, switchboard)
        guests.connect(workers)
        let volume = member.recovery.volume
        snapshotWorker = SnapshotWorker(
            directory: member.snapshots, checkpoint: booted.lastSnapshot, newest: booted.newestFile,
            snapshotsMax: scenario.snapshotsMax,
            watch: VolumeWatch(volume, backlogs: backlogs, settings, foundation: booted.foundation),
            logger: Member.logger)
        snapshotWorker.history = { [membership = store.membership] in membership.history }
        catchUp = CatchUpDriver(
            CatchUpWorker(
                directory: member.directory.wal, metadata: booted.metadata, disk: member.disk,
                logger: Member.logger), switchboard: switchboard)
        archive = try member.makeArchive(machine, logged: booted.lastLogged, pacer: pacer)
        let journaler = member.journaler(of: booted.intoLog(), backlogs, archive?.timeline)
        journal = JournalDriver(journaler, switchboard: switchboard, guests: guests)
        flushWorker = FlushWorker(
            Flusher(store.keyspace) { recorder.member.now.nanoseconds }, backlogs: backlogs, demand: demand,
            slicePause: .microseconds(scenario.flushInterval / 2))
        reader = store.keyspace.makeReader()
        let engine = EngineLink(
            switchboard: switchboard, guests: guests, status: status, sizes: BackendSizes(backlogs),
            passwordTimeout: serving.limits.requestTimeout)
        loop = SimulatedLoop(recorder, boot, store, engine, switchboard, backlogs, ids: source)
    }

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
    fileprivate func makeSwitchboard(_ demand: FlushDemand) throws -> Switchboard {
        let surroundings = Surroundings(
            now: { [self] in member.now }, isDatabaseCold: { [self] in records.isCold }, witness: self)
        let switchboard = try Switchboard(
            loopCount: 1, passwordThreads: 1, flushDemand: demand, in: surroundings)
        switchboard.peersLoan.visit = { [self, peers = switchboard.peers] in
            var inputs: [PeersInput] = []
            peers.drainLeft(into: &inputs)
            steps += inputs.map { .tookByPeers($0) }
        }
        return switchboard
    }

    fileprivate func makeWorkers(
        _ settings: MemberSettings, _ replica: Replica, _ machine: Unshared<StateMachine>,
        _ store: MemberStore,
        _ backlogs: Backlogs, _ loaded: LoadedSnapshot, _ switchboard: Switchboard
    ) -> GuestTurns.Workers {
        let deciding = ReplicaWorker(
            settings, replica: replica, lessor: store.lessor, status: backlogs.status, pacer: backlogs.pacer,
            logger: Member.logger, lateHeartbeats: Counter(), at: member.now)
        let applying = ApplyWorker(
            settings, machine: machine.value, status: backlogs.status, backlogs: backlogs,
            snapshots: member.snapshots, loaded: loaded)
        return GuestTurns.Workers(
            replica: SharedWorker(ReplicaDriver(deciding, switchboard: switchboard, fail: fail)),
            apply: SharedWorker(ApplyDriver(applying, switchboard: switchboard, observer: self, fail: fail)))
    }
}

extension Member {
    fileprivate func journaler(of log: consuming DurableLog, _ backlogs: Backlogs, _ timeline: Timeline?)
        -> Journaler
    {
        var journaler = Journaler(log: log, walsMax: cluster.scenario.walsMax, written: Gauge())
        journaler.keep(within: recovery.volume, backlogs)
        if let timeline {
            journaler.archiveClaims = { timeline.claims }
            timeline.followWAL { [status = backlogs.status] in status.durableIndex }
        }
        journaler.closed = { [directory, disk] identity, promises in
            try? PromiseFile(.stopped, in: directory, on: disk).write(identity, promises)
        }
        return journaler
    }
}

extension Switchboard {
    /// In the order of `SimulatedThread`.
    fileprivate var simulatedBells: [Doorbell] {
        [replicaBell, journalBell, catchUpBell, applyBell, flushBell, snapshotBell, loopBells[0], peersBell]
            + passwords.bells + jobs.bells
    }
}
