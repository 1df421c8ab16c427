import MVCC
import Raft
import Replication
import Store

/// What the workers of a member are told at its start: by the flags in the daemon, by the seed in the
/// simulation.
package struct MemberSettings: Sendable {
    /// The time between two searches for expired leases, whatever the heartbeat interval is.
    package static let expiryInterval: Duration = .milliseconds(100)

    package var replica: Replica.Settings
    /// The time between two ticks.
    package var heartbeatInterval: Duration
    package var electionTimeout: Duration
    let leaderPriority: UInt
    package var (loopCount, passwordThreads) = (1, 1)
    package var requestTimeout = Duration.seconds(7)
    package var flushing = FlushPolicy()
    /// --compaction-batch-limit and --compaction-sleep-interval.
    package var (compactionBatch, compactionPause) = (1000, Duration.milliseconds(10))
    package var mayHeal = true

    package init(
        replica: Replica.Settings, heartbeatInterval: Duration, electionTimeout: Duration,
        leaderPriority: UInt = 0
    ) {
        self.replica = replica
        self.replica.node.isCommittedByFollowers = { $0.concernsKeysOnly }
        self.heartbeatInterval = heartbeatInterval
        self.electionTimeout = electionTimeout
        self.leaderPriority = leaderPriority
    }

    var localID: MemberID { replica.node.id }
}
