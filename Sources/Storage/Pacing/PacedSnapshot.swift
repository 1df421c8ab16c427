/// The pace and the backlog of the snapshot that is being written.
///
/// No segment can be removed before it ends, and the next one has to compress all that is applied meanwhile.
/// So snapshots stay short only if less is applied during one than it reads itself. The backlog is what was
/// applied beyond half of that. A long snapshot of a large store therefore has none as long as it is twice as
/// fast as the writes. With a smaller margin the snapshots behind a whole one stay long, and the compactions
/// that wait for them let the store grow.
package struct PacedSnapshot: Sendable {
    /// A snapshot that begins within this time after the last one inherits its backlog.
    package static let gapMax = Duration.seconds(2)

    private let pacer: Pacer
    private var work: PacedWork

    package init(_ pacer: Pacer) {
        self.pacer = pacer
        work = PacedWork(pacer, reducing: .snapshot)
        pacer.report(.snapshot) {
            $0 = Pacer.Backlog(size: $0.size(at: pacer.now), .growing)
            $0.isOptional = true
        }
    }

    /// The pause after a step that has read so many bytes of the database.
    package mutating func pause(
        afterReading bytes: Int, _ urgency: PacedWork.Urgency, processorTime: Duration
    ) -> Duration {
        pacer.report(.snapshot) { $0.size = max(0, $0.size - bytes / 2) }
        return work.pause(urgency, processorTime: processorTime)
    }

    /// Has to be called while a member waits for the snapshot, which cannot be left out then. It gets further
    /// threads, and only from now on can its backlog slow the writes.
    package func hurry() {
        let least = Int(Double(pacer.limits.bound(of: .snapshot)) * 7 / 8 * PacingLimits.slowingShare)
        pacer.report(.snapshot) { ($0.size, $0.isOptional) = (max($0.size, least), false) }
    }

    /// Has to be called when the snapshot is complete or has failed. Slower writes would not help one that
    /// fails, so it leaves no more backlog than a complete one.
    package func end() {
        let (applied, expiry) = (work.appliedMeanwhile, pacer.now + Self.gapMax)
        pacer.report(.snapshot) {
            ($0.size, $0.course, $0.expiry) = (min($0.size, applied), .suspended, expiry)
        }
    }
}
