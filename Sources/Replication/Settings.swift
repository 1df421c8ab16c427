import Invariants
import Raft

extension Replica {
    package struct Settings: Sendable {
        package var node: Node.Settings
        /// Applied entries between two snapshots (flag snapshot-count).
        package var snapshotCount: UInt64
        /// The index of the newest snapshot on disk, or 0 if there is none.
        package var lastSnapshot: LogIndex
        package var limits: Limits

        package init(
            node: Node.Settings, snapshotCount: UInt64, lastSnapshot: LogIndex, limits: Limits = Limits()
        ) {
            invariant(snapshotCount > 0, "The number of entries between two snapshots must be above 0.")
            self.node = node
            self.snapshotCount = snapshotCount
            self.lastSnapshot = lastSnapshot
            self.limits = limits
        }
    }

    /// The bounds, and what happens at each. The log in memory holds between `catchUpEntries` and
    /// `catchUpEntries + compactionStride` applied entries, more only while a snapshot is being sent, and
    /// fewer where they are large.
    package struct Limits: Sendable {
        /// Committed entries that are not applied yet. Beyond it proposals are refused as too many.
        package var applyGapMax: UInt64 = 5000
        /// True: revocations of leases by the leader, which free memory, are accepted beyond `applyGapMax`
        /// (feature PriorityRequest).
        package var isLeaderFirst = false
        /// Proposals that wait for a leader. Further ones are refused as too many.
        package var backlogMax = 5000
        /// Ticks that a proposal waits for a leader before it is refused: etcd's request timeout,
        /// 5 s and two election timeouts, in ticks of 100 ms.
        package var backlogTicksMax: UInt64 = 70
        /// Readers that wait for a read point. Further ones are dropped.
        package var readersMax = 65_536
        /// Ticks for which a reader waits before it is dropped: the same time.
        package var readTicksMax: UInt64 = 70
        /// Ticks after which an unanswered read round is repeated.
        package var readRetryTicks: UInt64 = 5
        /// Applied entries kept for followers that lag (flag snapshot-catchup-entries).
        package var catchUpEntries: UInt64 = 5000
        /// The number of entries that are forgotten at a time.
        package var compactionStride: UInt64 = 1000
        /// Applied entries that are kept while another member is sent a snapshot. Beyond it they are
        /// forgotten, and that member may need another snapshot.
        package var heldEntriesMax: UInt64 = 1_000_000
        /// The size of the log in memory. While it is larger, half of the applied entries are forgotten, also
        /// those that a follower lacks: it needs a snapshot then.
        package var heldBytesMax = 1 << 30
        /// The same for a member without others, which keeps entries only for those that join.
        package var soleBytesMax = 64 << 20
        /// Ticks between a failed snapshot and the next attempt.
        package var snapshotRetryTicks: UInt64 = 100

        package init() {}
    }
}
