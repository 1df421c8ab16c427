import Journal
import Raft
import Recovery
import Replication

/// Puts the drivers of a member together from what its start has found, and starts and stops their threads in
/// order.
///
/// Each thread makes its own driver when it first runs. The others may have worked by then, so no driver may
/// take what it finds in the `MemberLinks` for the state of the start.
package final class MemberAssembly: Sendable {
    package let links: MemberLinks
    package let workers: GuestTurns.Workers
    private let log: OwnershipTransfer<DurableLog>
    private let identity: LogMetadata
    private let newestFile: SnapshotMetadata?
    private let foundation: LogIndex

    private static let startOrder: [MemberThread] = [
        .peers, .catchUp, .flush, .snapshot, .maintenance, .pools, .journal, .apply, .replica, .background,
    ]

    package init(_ booted: consuming Boot, _ links: MemberLinks, apply: consuming sending ApplyDriver) throws
    {
        let replica = try Replica(links.settings.replica, start: booted.start)
        self.links = links
        workers = GuestTurns.Workers(
            replica: SharedWorker(ReplicaDriver(replica, links)), apply: SharedWorker(apply))
        (identity, newestFile, foundation) = (booted.metadata, booted.newestFile, booted.foundation)
        log = OwnershipTransfer(booted.intoLog())
    }

    /// Has to be called once, because the driver owns the WAL. See `JournalDriver.init` for the claims.
    package func makeJournalDriver(archiveClaims: @escaping @Sendable () -> [LogIndex]) -> JournalDriver {
        JournalDriver(log.take(), links, archiveClaims: archiveClaims)
    }

    package func makeCatchUpDriver() -> CatchUpDriver { CatchUpDriver(identity, links) }

    package func makeFlushDriver() -> FlushDriver { FlushDriver(links) }

    package func makeSnapshotDriver(into directory: SnapshotDirectory) -> SnapshotDriver {
        SnapshotDriver(links, into: directory, newest: newestFile, foundation: foundation)
    }

    /// The replica begins before any thread can give it an input. What it sends waits in the mailboxes.
    package func start(on runner: some ThreadRunner) throws {
        workers.replica.work { $0.begin() }
        links.guests.connect(workers)
        for thread in Self.startOrder { try runner.start(thread) }
    }

    /// Stops the threads in the order of the data, so that each finishes what those before it have left.
    ///
    /// 1. The event loops finish their calls, and no more arrive.
    /// 2. The replica makes its last turn, and the peers thread sends what came of it.
    /// 3. The WAL is written and closed.
    /// 4. What is committed is applied, and then flushed and archived.
    package func stop<Runner: ThreadRunner>(on runner: Runner) throws(Runner.Failure) {
        let switchboard = links.switchboard
        switchboard.tellLoops(.drain)
        try runner.join(.loops)

        switchboard.deliver(.stop, to: switchboard.replica)
        switchboard.deliver(.stop, to: switchboard.maintenance)
        switchboard.deliver(.stop, to: switchboard.snapshot)
        for pool in switchboard.pools { pool.queue.stop() }
        for thread: MemberThread in [.background, .replica, .maintenance, .snapshot] {
            try runner.join(thread)
        }
        switchboard.deliver(.stop, to: switchboard.peers)
        try runner.join(.peers)
        switchboard.deliver(.stop, to: switchboard.catchUp)
        try runner.join(.catchUp)
        try runner.join(.pools)

        switchboard.deliver(.stop, to: switchboard.journal)
        try runner.join(.journal)
        links.status.walClosed()

        links.backlogs.lift()
        switchboard.deliver(.stop, to: switchboard.apply)
        try runner.join(.apply)
        switchboard.deliver(.stop, to: switchboard.flush)
        try runner.join(.flush)
        try runner.join(.archive)
    }
}
