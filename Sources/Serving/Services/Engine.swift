import Logging
import Net
import Raft
import Replication
import Scheduling
import Store

/// The requests of Services to the rest of the server. Server implements it, and the tests have a small
/// member in memory.
///
/// Every method is called on an event loop (`status` and `backendSize` on any thread) and must not block.
/// Each request is answered exactly once, on the event loop `id & 15`: by `LoopServices.replies` when an
/// entry is applied, by `LoopServices.readable` when a read point is reached, and otherwise by an
/// `EngineAnswer`.
///
/// These methods of `LoopServices` are called on every event loop without a request:
///
///     visible(revision)           after each apply batch that moved the revision (coalesced); only where
///                                 `Keyspace.hubsToTell` says that there are watchers
///     endOfPass() -> Bool         after each pass over sockets and mailboxes, before the loop sleeps;
///                                 true: run another pass at once
///     onMoreWork(wake)            once, before the first pass
///     tick(now)                   about every 100 ms
///     shutdown()                  once: no more answers will come
///
/// An answer is ignored when its call has ended before, by a timeout or a cancellation, or was of an earlier
/// start.
package protocol Engine: AnyObject, Sendable {
    /// Proposes one normal entry. `data` is an InternalRaftRequest whose header (field 100) carries `id`.
    /// Server sends all proposals of a pass as one batch.
    func propose(_ id: UInt64, _ data: [UInt8])

    /// As `propose`, for decisions that only the leader of `term` may make. The entry is dropped unless this
    /// member is that leader.
    func proposeWhileLeading(_ term: Term, _ id: UInt64, _ data: [UInt8])

    /// Proposes a raftpb.ConfChange (v1) with id, type, node id and context JSON.
    func proposeConfigurationChange(_ id: UInt64, _ change: MembershipChange)

    /// Asks for a linearizable read point. `readable([token])` may be called only when this member has
    /// applied at least the read index (an item queued to the apply thread behind the entries committed
    /// so far is enough). It covers every read of that subject which the loop has gathered in a pass.
    func readIndex(_ token: UInt64, of subject: ReadSubject)

    /// Whether this member decides alone, so that `readIndex` is answered at once.
    var decidesAlone: Bool { get }

    /// Whether the leader has answered a `readIndex`, and this follower waits for the entries up to it.
    var lacksReadIndex: Bool { get }

    /// Runs a maintenance operation on a worker thread; `performed(id, result)` answers.
    func perform(_ id: UInt64, _ operation: MaintenanceOperation)

    /// Sends a request to the leader, which is another member or not known yet. Answered within the request
    /// timeout.
    func askLeader(_ id: UInt64, _ request: LeaderQuery)

    /// Runs slow work on a thread of its pool; `worked(id, result)` answers. Work of different `lanes`
    /// takes turns (`FairQueue`).
    func work(_ id: UInt64, _ work: SlowWork, in lane: Lane)

    /// Starts handing the leadership to another voter. `status.leader` shows when it has happened.
    func transferLeadership(to target: MemberID)

    /// Raft's state as last published by the replica thread.
    var status: EngineStatus { get }

    /// The time since which each other member is connected without a break. Members that are not connected
    /// have no entry.
    var activePeers: [MemberID: MonotonicTime] { get }

    /// What each other member runs; nil for one that is not connected.
    var peerPrograms: [MemberID: PeerProgram?] { get }

    /// On a leader, the index up to which the log of each member equals its own, as of the last tick.
    /// Otherwise empty.
    var progress: [MemberID: LogIndex] { get }

    /// Sizes of the database, with what waits for the flush. The quota is compared with `inUse`.
    var backendSize: BackendSize { get }
}

/// What the engine tells the services of an event loop (`LoopServices.handle`). What is applied has methods
/// of its own.
package enum EngineAnswer: Sendable {
    /// These proposals were refused.
    case dropped([UInt64], Refusal.Reason)
    /// No leader has answered these requests for a read point.
    case readsDropped([UInt64])
    /// To `Engine.perform`.
    case performed(UInt64, MaintenanceResult)
    /// The `SnapshotCopy` of that operation has more for its reader.
    case copied(UInt64)
    /// To `Engine.askLeader`.
    case leaderAnswered(UInt64, LeaderAnswer)
    /// To `Engine.work`.
    case worked(UInt64, SlowResult)
    /// Before the answer to a request: another thread has worked so long for it.
    case spent(UInt64, Duration)
    /// Before the answer to a proposal: applying it was slow. The event loop adds the client to these fields
    /// and writes the line of the log.
    case appliedSlowly(UInt64, Logger.Metadata)

    // To every event loop, without a request.

    /// The physical compaction through this revision is done and synced.
    case compacted(through: Int64)
    /// This member knows another leader than before, or none.
    case leaderChanged
}

/// Bytes of the database file.
package struct BackendSize: Equatable, Sendable {
    /// Bytes of the file.
    package var total: Int64
    /// Bytes of pages that hold data.
    package var inUse: Int64
    /// The most that may be in use, whatever the quota says, because the file must fit its memory map.
    package var capacity: Int64
    /// True while the member catches up. The quota does not apply then, because the cluster may have
    /// compacted what is in use here.
    package var isOutdated = false

    package init(total: Int64 = 0, inUse: Int64 = 0, capacity: Int64 = .max) {
        self.total = total
        self.inUse = inUse
        self.capacity = capacity
    }
}

/// Work of the Maintenance service that reads or rewrites the whole database.
package enum MaintenanceOperation: Equatable, Sendable {
    /// CRC32C over every bucket, key and value except meta's consistent_index and term.
    case hash
    /// `Keyspace.hashKV`; revision 0 is the current one.
    case hashKV(revision: Int64)
    /// The database file was rewritten without its free pages.
    case defragment
    /// A consistent copy of the database.
    case snapshot
    /// `PrefixCensus`.
    case prefixes(PrefixCensus.Question)
}

/// How a maintenance operation ended.
package enum MaintenanceResult: Sendable {
    case hash(UInt32)
    case hashKV(hash: UInt32, compactRevision: Int64, hashRevision: Int64)
    case defragmented
    /// The copy is still being written. It will have `size` bytes, and their SHA-256 behind them.
    case snapshot(SnapshotCopy, size: UInt64)
    case prefixes([PrefixCensus.Row])
    /// `hashKV` only: the revision is below the compacted one.
    case compacted
    /// `hashKV` only: the revision is above the current one.
    case futureRevision
    /// The disk or the database failed; the text goes to the client with code 2.
    case failed(String)
}
