import Raft
import Replication

/// The verdict of the `HealthJudge` at its last tick. Probes, metrics, `Remarks` and the guards of the
/// membership read it, and judge nothing themselves.
package struct Health: Equatable, Sendable {
    package enum Disk: Sendable { case wal, database }

    /// Why the clients are better off at another member. Nil while this one serves.
    package internal(set) var unavailability: Unavailability?
    /// `Availability.expectedWait`, in seconds.
    package internal(set) var expectedWait = 0.0
    /// What keeps the member from the work of a leader.
    package internal(set) var impediment: Impediment?
    /// The disk that has not returned from a call for seconds.
    package internal(set) var hungDisk: Disk?
    /// The number of an event loop that has not ticked for seconds.
    package internal(set) var hungLoop: Int?
    /// Whether an event loop has not ticked for a second, as when it has touched an evicted page.
    package internal(set) var isLoopBlocked = false

    /// Whether a write of the WAL does not return. The member may still serve.
    package var isWALStalled: Bool { impediment == .disk }
    /// A member whose database hangs still acknowledges entries, but only until its memory is full.
    package var countsForQuorum: Bool { !isWALStalled && hungDisk == nil }
    package var mayLead: Bool { impediment == nil && hungDisk == nil }
}
