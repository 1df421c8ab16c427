import Archive
import Backend
import Journal
import MVCC
import MemberCore
import Net
import Pacing
import Raft
import Replication
import Store
import Telemetry
import Transfer

/// The memory of a running member, which a crash loses.
///
/// The workers are the daemon's own. Their mailboxes are arrays here, emptied by events.
final class Running {
    let boot: BootID
    let store: MemberStore
    let status = MemberStatus()
    let backlogs: Backlogs
    var outbox = Outbox()

    var replicaWorker: ReplicaWorker
    var inbox: [ReplicaInput] = []
    var isTurnPlanned = false
    /// The time of the last turn that was planned for what the replica worker holds back.
    var alarm: MonotonicTime?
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

    var journalWorker: JournalWorker
    /// The disk is working on the first of them.
    var journaling: [JournalInput] = []
    /// The last entry that the journal worker has synced; nil before its first.
    var synced: LogIndex?
    var catchUpWorker: CatchUpWorker

    var applyWorker: ApplyWorker
    var applying: [ApplyInput] = []
    var isApplyPlanned = false
    var isApplyPaused = false
    var appliesSinceCompared = 0

    var flushWorker: FlushWorker
    let flushDemand: FlushDemand
    /// The next step of that worker. Steps that it has overtaken are left out.
    var nextFlush: Moment?
    /// Until then the disk is busy with the last flush.
    var flushEnds = Moment.start
    var waitingSnapshots = 0
    /// The last flushes in which a compaction could have gone on, and has not.
    var idleFlushCount = 0

    var snapshotWorker: SnapshotWorker
    var snapshotting: [SnapshotInput] = []
    var isSnapshotPlanned = false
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
        let scenario = member.cluster.scenario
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
        let (engine, serving) = (SimulatedEngine(status), member.cluster.serving)
        let machine = StateMachine(store, booted.state, boot: source) { engine.add(.compacted(through: $0)) }
        if let size = serving.previousBytesMax { machine.previousBytesMax = size }
        if let patience = serving.patience {
            store.keyspace.needed.patience = patience
            store.keyspace.needed.setSpaceShort(true)
        }
        let pacer = Pacer(scenario.pacing) { [clock = member.cluster.clock] in clock.now }
        member.disk.pace(by: pacer)
        backlogs = Backlogs(pacer, keyspace: store.keyspace, status: status)
        applyWorker = ApplyWorker(
            settings, machine: machine, status: status, backlogs: backlogs,
            snapshots: member.snapshots, loaded: loadedSnapshot)
        let volume = member.recovery.volume
        snapshotWorker = SnapshotWorker(
            directory: member.snapshots, checkpoint: booted.lastSnapshot, newest: booted.newestFile,
            snapshotsMax: scenario.snapshotsMax,
            watch: VolumeWatch(volume, backlogs: backlogs, settings, foundation: booted.foundation),
            logger: Member.logger)
        snapshotWorker.history = { [membership = store.membership] in membership.history }
        catchUpWorker = CatchUpWorker(
            directory: member.directory.wal, metadata: booted.metadata, disk: member.disk,
            logger: Member.logger)
        archive = try member.makeArchive(machine, logged: booted.lastLogged, pacer: pacer)
        var journaler = Journaler(log: booted.intoLog(), walsMax: scenario.walsMax, written: Gauge())
        journaler.keep(within: volume, backlogs)
        if let timeline = archive?.timeline {
            journaler.archiveClaims = { timeline.claims }
            timeline.followWAL { [status] in status.durableIndex }
        }
        journaler.closed = { [directory = member.directory, disk = member.disk] identity, promises in
            try? PromiseFile(.stopped, in: directory, on: disk).write(identity, promises)
        }
        journalWorker = JournalWorker(journaler)
        replicaWorker = ReplicaWorker(
            settings, replica: replica, lessor: store.lessor, status: status, pacer: pacer,
            logger: Member.logger, lateHeartbeats: Counter(), at: member.now)
        flushDemand = FlushDemand(
            keyspace: store.keyspace, policy: scenario.flushPolicy, membership: store.membership)
        flushWorker = FlushWorker(
            Flusher(store.keyspace) { engine.now.nanoseconds }, backlogs: backlogs, demand: flushDemand,
            slicePause: .microseconds(scenario.flushInterval / 2))
        reader = store.keyspace.makeReader()
        loop = SimulatedLoop(member, boot, store, engine, backlogs, ids: source)
    }

    var replica: Replica { replicaWorker.replica }
    var machine: StateMachine { applyWorker.machine }
    var keyspace: Keyspace { store.keyspace }
    var lessor: Lessor { store.lessor }
    var membership: Membership { store.membership }
    var published: LogIndex { status.appliedIndex }
    var isAheadOfWAL: Bool { status.appliedIndex > status.durableIndex }
}
