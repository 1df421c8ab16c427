import Journal
import Raft
import Telemetry

/// The log, and the rules by which it is written. One thread at a time owns it.
///
/// A failed write ends the process: it is then unknown what is on the disk, and nothing may be acknowledged
/// any more.
struct Journaler: ~Copyable, Sendable {
    private var log: DurableLog
    private let switchboard: Switchboard
    private let limits: RetentionLimits
    private let fatal: FatalError
    /// Counts the bytes of records. The disk only sees whole blocks.
    private let written: Gauge
    private var counted: UInt64 = 0

    init(
        log: consuming DurableLog, switchboard: Switchboard, limits: RetentionLimits, fatal: FatalError,
        written: Gauge
    ) {
        self.log = log
        self.written = written
        self.switchboard = switchboard
        self.limits = limits
        self.fatal = fatal
    }

    /// Writes everything of `write` at once, and returns when what must be durable is. A received snapshot is
    /// recorded before, by a write of its own, and older segments are released after it.
    mutating func save(_ write: Write) {
        do throws(JournalError) {
            if let snapshot = write.snapshot { try log.saveSnapshot(snapshot) }
            try log.save(write.entries, hardState: write.hardState, mustSync: write.mustSync)
            if let snapshot = write.snapshot { try release(snapshot) }
        } catch {
            end(for: error)
        }
        count()
    }

    /// Records a snapshot file that is complete on disk. From then on it counts, and older segments may be
    /// removed.
    mutating func record(_ metadata: SnapshotMetadata) {
        do throws(JournalError) {
            // A snapshot received in the meantime is newer: then this file is not recorded.
            if metadata.id.index >= log.snapshotted {
                try log.saveSnapshot(metadata)
                try release(metadata)
            }
        } catch {
            end(for: error)
        }
        count()
        switchboard.deliver(.recorded(metadata), to: switchboard.snapshot)
    }

    private func end(for error: JournalError) -> Never {
        let reason = if case .disk(let failure) = error { Space.describe(failure) } else { describe(error) }
        fatal(
            "the log could not be written: \(reason). What is on the disk is unknown now, so "
                + "the member ends. Check the disk and its free space, and start the member again, which "
                + "checks the log")
    }

    private mutating func count() {
        written.add(Int(log.bytesWritten - counted))
        counted = log.bytesWritten
    }

    private mutating func release(_ snapshot: SnapshotMetadata) throws(JournalError) {
        log.release(upTo: snapshot.id.index)
        _ = try log.purge(maxWALs: limits.walsMax)
    }

    /// Syncs the log and closes its segments.
    consuming func close() {
        do throws(JournalError) { try log.close() } catch {
            fatal(
                "the log could not be closed: \(describe(error)). Check the disk and its free space "
                    + "before the next start, which checks the log")
        }
    }
}

/// How many files of each kind are kept; 0 keeps all.
struct RetentionLimits: Sendable {
    var walsMax: Int
    var snapshotsMax: Int
}
