import Backend
import Drivers
import Journal
import MVCC
import MemberCore
import Net
import Pacing
import Raft
import Store
import Transfer

/// How a thread of a member reaches the others: their mailboxes, and the values that they publish.
struct MemberLinks: Sendable {
    let switchboard: Switchboard
    let guests: GuestTurns
    let status: MemberStatus
    let backlogs: Backlogs
    /// The file system, for work that shares it with the WAL. Its files do not stay in the page cache.
    let disk: SystemDisk
    /// The same for files that an event loop reads, which has to find them in memory.
    let cachedDisk: SystemDisk
    let paging: PagingThread
    let sizes: BackendSizes
    let loadedSnapshot: LoadedSnapshot
    let engine: EngineLink
    /// The source of request ids. An id names the thread that gets the answer.
    let boot: RequestIDs.Boot

    init(store: MemberStore, pacer: Pacer, loopCount: Int, flushing: FlushPolicy, requestTimeout: Duration)
        throws
    {
        status = MemberStatus(loopCount: loopCount)
        switchboard = try Switchboard(
            loopCount: loopCount, passwordThreads: Processors.passwordThreads,
            flushDemand: FlushDemand(
                keyspace: store.keyspace, policy: flushing, membership: store.membership),
            in: Surroundings(
                now: { .now() },
                isDatabaseCold: { [keyspace = store.keyspace] in keyspace.environment.cache.isCold }))
        backlogs = Backlogs(pacer, keyspace: store.keyspace, status: status)
        (disk, cachedDisk) = (SystemDisk(pacer: pacer, sparesCache: true), SystemDisk(pacer: pacer))
        loadedSnapshot = LoadedSnapshot(compression: store.keyspace.environment.compression)
        paging = try PagingThread()
        sizes = BackendSizes(backlogs)
        boot = RequestIDs.Boot(member: store.membership.localID, microseconds: WallTime.microseconds())
        guests = GuestTurns(switchboard: switchboard, backlogs: backlogs, boot: boot)
        engine = EngineLink(
            switchboard: switchboard, guests: guests, status: status, sizes: sizes,
            passwordTimeout: requestTimeout)
    }

    /// Since when each other member is connected, without those that tell their leader of a hung disk. Only
    /// these count for a quorum.
    var soundPeers: [MemberID: MonotonicTime] {
        let stalled = status.stalledPeers
        return engine.activePeers.filter { !stalled.contains($0.key) }
    }
}
