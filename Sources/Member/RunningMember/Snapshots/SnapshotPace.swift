import Logging
import Pacing
import Recovery

/// The pauses of one snapshot file, from its beginning to the rest behind it. The driver makes them.
package struct SnapshotPace {
    /// After a file, a compaction gets as much time as it has waited, and at most this. Otherwise snapshots
    /// that follow each other at once would hold its records nearly all the time.
    private static let compactionTurnMax = Duration.seconds(1)
    private static let logInterval = Duration.seconds(5)

    private let backlogs: Backlogs
    private let logger: Logger
    private var paced: PacedSnapshot
    private var readBytes = 0
    private var lastStep: Duration
    private var lastLine: Duration
    /// The time for which a compaction has waited for the file.
    private var heldBack = Duration.zero

    package init(_ backlogs: Backlogs, for worker: SnapshotWorker) {
        (self.backlogs, logger, paced) = (backlogs, worker.logger, PacedSnapshot(backlogs.pacer))
        (lastStep, lastLine) = (backlogs.pacer.now, backlogs.pacer.now)
    }

    /// `isAwaited` says that another member waits for the file.
    package mutating func pause(afterReading bytes: Int, processorTime: Duration, isAwaited: Bool) -> Duration
    {
        let (urgency, now) = (backlogs.urgencyOfHolds, backlogs.pacer.now)
        if urgency != .routine { heldBack += now - lastStep }
        (lastStep, readBytes) = (now, readBytes + bytes)
        if isAwaited, now - lastLine >= Self.logInterval {
            lastLine = now
            logger.info(
                "writing a snapshot that a member waits for",
                metadata: ["read-bytes": .stringConvertible(readBytes)])
        }
        if isAwaited { paced.hurry() }
        return paced.pause(afterReading: bytes, isAwaited ? .awaited : urgency, processorTime: processorTime)
    }

    /// False when the file has to be given up, because it would take the last space from the WAL.
    package var hasRoom: Bool {
        backlogs.status.volume.map { $0.available.bytes >= min($0.segment.bytes / 4, readBytes) } ?? true
    }

    /// Has to be called when the file is complete or has failed. Returns the pause before the next one.
    package func end(isAwaited: Bool) -> Duration {
        paced.end()
        return isAwaited ? .zero : min(heldBack, Self.compactionTurnMax)
    }
}
