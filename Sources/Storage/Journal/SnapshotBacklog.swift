/// Measures how far snapshots are behind the writes, in bytes of the WAL.
///
/// No segment can be removed before the snapshot that is being written ends, and the next one has to
/// compress all that is written meanwhile. So snapshots stay short only if less is written during one than it
/// reads itself. The backlog is what was written beyond half of that. A long snapshot of a large store
/// therefore has none as long as it is twice as fast as the writes. With a smaller margin the snapshots
/// behind a whole one stay long, and the compactions that wait for them let the store grow.
package struct SnapshotBacklog: Sendable {
    /// A snapshot that begins within this time after the last one inherits its backlog.
    private static let gapMax = Duration.seconds(2)

    /// All bytes that the WAL has got.
    private(set) var loggedBytes = 0
    /// `loggedBytes` when the present snapshot began; nil between snapshots.
    private var began: Int?
    private var size = 0
    private var ended = Duration.zero

    /// The backlog in bytes.
    package func size(at now: Duration) -> Int { began != nil || now - ended < Self.gapMax ? size : 0 }

    /// Has to be called after each write to the WAL, which --unsafe-no-fsync never syncs.
    package mutating func logged(_ bytes: Int) {
        loggedBytes += bytes
        if began != nil { size += bytes }
    }

    package mutating func begin(at now: Duration) {
        size = size(at: now)
        began = loggedBytes
    }

    /// Has to be called when the snapshot has read so many more bytes of the database.
    package mutating func read(_ bytes: Int) { size = max(0, size - bytes / 2) }

    /// Has to be called when the snapshot is complete or has failed. Slower writes would not help one that
    /// fails, so it leaves no more backlog than a complete one.
    package mutating func end(at now: Duration) {
        size = min(size, loggedBytes - (began.take() ?? loggedBytes))
        ended = now
    }
}
