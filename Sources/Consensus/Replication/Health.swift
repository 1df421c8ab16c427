import Raft

/// What is wrong with a member, as of the last tick of its `HealthJudge`. Services, probes, metrics,
/// `Remarks` and the guards of the membership read it, and judge nothing themselves.
package struct Health: Equatable, Sendable {
    package enum Disk: Sendable { case wal, database }

    /// A reason for which the member serves no data. Of several, the first counts.
    package enum Fault: Comparable, Sendable {
        /// It gets back from the others what it has lost.
        case healing
        /// It has bootstrapped a cluster at the address of another cluster's member.
        case mistakenBootstrap
        /// What it writes would not be found by its next start.
        case lostDirectory
        /// Its state is not that of the cluster.
        case diverged
    }

    package var fault: Fault?
    /// Why the clients are better off at another member. Nil while this one serves.
    package var unavailability: Unavailability?
    /// The seconds for which a call that needs the cluster would wait now. It is 0 while the member is
    /// available, and infinite while it makes no progress.
    package var expectedWait = 0.0
    /// What keeps the member from the work of a leader.
    package var impediment: Impediment?
    /// The disk that has not returned from a call for seconds.
    package var hungDisk: Disk?
    /// The number of an event loop that has not ticked for seconds. Another one may get a probe.
    package var hungLoop: Int?
    /// Whether an event loop has not ticked for a second, as when it has touched an evicted page.
    package var isLoopBlocked = false

    package init() {}

    /// Whether a write of the WAL does not return. The member may still serve.
    package var isWALStalled: Bool { impediment == .disk }
    /// A member whose database hangs still acknowledges entries, but only until its memory is full.
    package var countsForQuorum: Bool { !isWALStalled && hungDisk == nil }
    package var mayLead: Bool { impediment == nil && hungDisk == nil && fault != .diverged }
}
