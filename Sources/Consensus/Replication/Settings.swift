import Invariants
import Raft

extension Replica {
    package struct Settings: Sendable {
        /// Reads the id of the request in the data of a normal entry. Nil for data without one.
        package typealias RequestID = @Sendable ([UInt8]) -> UInt64?

        package var node: Node.Settings
        /// Applied entries between two snapshots (flag snapshot-count).
        package var snapshotCount: UInt64
        /// The index of the newest snapshot on disk, or 0 if there is none.
        package var lastSnapshot: LogIndex
        package var limits: Limits
        /// By it a member recognises its proposals among the committed entries (`OpenProposals`).
        package var requestID: RequestID

        package init(
            node: Node.Settings, snapshotCount: UInt64, lastSnapshot: LogIndex, limits: Limits = Limits(),
            requestID: @escaping RequestID = { _ in nil }
        ) {
            invariant(snapshotCount > 0, "The number of entries between two snapshots must be above 0.")
            self.node = node
            self.snapshotCount = snapshotCount
            self.lastSnapshot = lastSnapshot
            self.limits = limits
            self.requestID = requestID
        }
    }

    /// The bounds, and what happens at each. The log in memory holds between `catchUpEntries` and
    /// `catchUpEntries + compactionStride` applied entries, and fewer where they are large.
    package struct Limits: Sendable {
        /// Committed entries that are not applied yet. Beyond it a member that stalls or is left behind
        /// refuses proposals as too many.
        package var applyGapMax: UInt64 = 5000
        /// True: revocations of leases by the leader, which free memory, are accepted beyond `applyGapMax`
        /// (feature PriorityRequest).
        package var isLeaderFirst = false
        /// The bytes of proposals that wait for a leader, or for room in its memory. Further ones are refused
        /// as too many.
        package var backlogBytesMax = 64 << 20
        /// The ticks of the request timeout. A proposal that has waited so long for a leader is refused, a
        /// reader is dropped, and a proposal that was lost is no longer made again.
        package var requestTicks: UInt64
        /// The bytes of proposals that are kept until they are committed. Further ones are not made again if
        /// they are lost, and their clients wait for the request timeout.
        package var openBytesMax = 64 << 20
        /// Readers that wait for a read point. Further ones are dropped.
        package var readersMax = 65_536
        /// Ticks after which an unanswered read round is repeated.
        package var readRetryTicks: UInt64
        /// Applied entries kept in memory for followers that lag (flag snapshot-catchup-entries).
        package var catchUpEntries: UInt64 = 5000
        /// The number of entries that leave the memory at a time.
        package var compactionStride: UInt64 = 1000
        /// The size of the log in memory. While it is larger, half of the applied entries leave the memory.
        package var spareBytesMax = 64 << 20
        /// Ticks between a failed snapshot and the next attempt.
        package var snapshotRetryTicks: UInt64

        /// `tick` is the heartbeat interval. The defaults are those of etcd.
        package init(tick: Duration = .milliseconds(100), requestTimeout: Duration = .seconds(7)) {
            func ticks(_ time: Duration) -> UInt64 { UInt64((time / tick).rounded(.up)) }
            requestTicks = ticks(requestTimeout)
            readRetryTicks = ticks(.milliseconds(500))
            snapshotRetryTicks = ticks(.seconds(10))
        }
    }
}
