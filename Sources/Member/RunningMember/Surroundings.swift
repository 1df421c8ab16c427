import Logging
import Raft
import Replication
import Store
import Telemetry
import Time

/// All that the drivers take from outside of the member, besides the sleep of their threads.
package struct Surroundings: Sendable {
    package let now: @Sendable () -> MonotonicTime
    /// Microseconds since 1970. It may be wrong or jump, so only a `RevisionBump` goes by it.
    let timeOfDay: @Sendable () -> Int64
    /// Whether a read of the database may wait for the disk.
    let isDatabaseCold: @Sendable () -> Bool
    /// Ends the member. The daemon's does not return. If it does, the driver drops what it was about to send.
    let fail: @Sendable (MemberFailure) -> Void
    package let logger: Logger
    package let metrics: ServerMetrics
    /// Nil in the daemon.
    let witness: (any Witness)?

    package init(
        now: @escaping @Sendable () -> MonotonicTime, timeOfDay: @escaping @Sendable () -> Int64,
        isDatabaseCold: @escaping @Sendable () -> Bool,
        fail: @escaping @Sendable (MemberFailure) -> Void, logger: Logger, metrics: ServerMetrics,
        witness: (any Witness)? = nil
    ) {
        (self.now, self.timeOfDay, self.isDatabaseCold, self.fail) = (now, timeOfDay, isDatabaseCold, fail)
        (self.logger, self.metrics, self.witness) = (logger, metrics, witness)
    }
}

/// The simulation, which runs all threads on one. It draws what the kernel's scheduler would decide, and has
/// to see what the replica does. It is called in the middle of a turn, and must not call a driver.
package protocol Witness: Sendable {
    /// Whether a guest finds the replica, or the apply worker, in the hands of another thread.
    var isReplicaTaken: Bool { get }
    var isApplyWorkerTaken: Bool { get }
    /// The replica has made a turn, and none of its letters is delivered yet.
    func turned(_ replica: Replica, _ inputs: [ReplicaInput], _ letters: [Letter])
    /// An event loop has decided on a proposal as the leader of `term`. The witness gives it to the replica,
    /// which may no longer lead by then.
    func delay(_ proposal: ProposedEntry, of term: Term)
}

/// Measures and logs what the apply worker does, on the thread that makes its turn.
package protocol ApplyObserver: AnyObject {
    func willRestore(_ metadata: SnapshotMetadata)
    func restored(_ metadata: SnapshotMetadata, in time: Duration)
    func applied(_ entries: [Entry], _ results: ApplyResults, by machine: StateMachine, nanoseconds: Int64)
}
