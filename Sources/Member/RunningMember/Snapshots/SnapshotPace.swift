import Logging
import Pacing
import Recovery

/// The pauses of one snapshot file. The driver makes them.
package struct SnapshotPace {
    private static let logInterval = Duration.seconds(5)

    private let backlogs: Backlogs
    private let logger: Logger
    private var paced: PacedSnapshot
    private var readBytes = 0
    private var lastLine: Duration

    package init(_ backlogs: Backlogs, for worker: SnapshotWorker) {
        (self.backlogs, logger, paced) = (backlogs, worker.logger, PacedSnapshot(backlogs.pacer))
        lastLine = backlogs.pacer.now
    }

    /// `isAwaited` says that another member waits for the file.
    package mutating func pause(afterReading bytes: Int, processorTime: Duration, isAwaited: Bool) -> Duration
    {
        let (urgency, now) = (backlogs.urgencyOfHolds, backlogs.pacer.now)
        readBytes += bytes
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

    /// Has to be called when the file is complete or has failed.
    package func end() { paced.end() }
}
