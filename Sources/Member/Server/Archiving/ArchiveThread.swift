import Archive
import Net
import Raft
import Synchronization

/// The thread of the `Archiver`. It may hang in any call of the archive's disk, so it holds no lock
/// meanwhile, and it is never joined.
struct ArchiveThread {
    /// An entry waits for at most this, which leaves the rest of a second to the disk.
    private static let writeInterval = Duration.milliseconds(500)
    private static let tidyInterval = Duration.seconds(5)
    /// The pause after a base or a merge has failed.
    private static let copyPause = Duration.seconds(5)

    private let archiver: Archiver
    private let link: ArchiveLink
    private var clock = RetentionClock()
    private var writeDue = MonotonicTime.now()
    private var tidyDue = MonotonicTime.now()
    private var copyDue = MonotonicTime.now()
    /// Whether the last entries could be written.
    private var isWritable = false
    /// Whether more entries were waiting than the last file has taken.
    private var hasMoreEntries = false

    init(_ archiver: Archiver, _ link: ArchiveLink) {
        self.archiver = archiver
        self.link = link
    }

    /// Runs until the member stops, and then writes the entries that are left.
    mutating func run() {
        var isRung = false
        while !link.isStopping.load(ordering: .acquiring) {
            if hasMoreEntries || (isRung && isWritable) || MonotonicTime.now() >= writeDue { write() }
            let isBusy = (MonotonicTime.now() >= copyDue && copy()) || hasMoreEntries
            isRung = link.archiveBell.wait(timeout: isBusy ? .zero : writeDue - MonotonicTime.now())
        }
        attempt(.entries) { () throws(ArchiveError) in while try archiver.writeEntries(at: .now()) {} }
    }

    private mutating func write() {
        writeDue = MonotonicTime.now() + Self.writeInterval
        let (wasOverSize, archiver) = (archiver.isOverSize, archiver)
        var hasMore = false
        isWritable = attempt(.entries) { () throws(ArchiveError) in
            hasMore = try archiver.writeEntries(at: .now())
        }
        hasMoreEntries = hasMore || (isWritable && link.timeline.fillsFile)
        if MonotonicTime.now() >= tidyDue || (archiver.isOverSize && !wasOverSize) {
            tidyDue = MonotonicTime.now() + Self.tidyInterval
            let now = clock.now()
            attempt(.retention) { () throws(ArchiveError) in try archiver.tidy(at: now) }
            link.status.note(isOverSize: archiver.isOverSize && archiver.hasBase)
            link.status.checkCopy()
        }
        if isWritable { exchangeBase() }
    }

    /// Takes the base that the base thread has written, or asks it for one.
    private func exchangeBase() {
        let wanted = archiver.wantedBase(at: .now())
        let order: ArchiveLink.BaseOrder = wanted.map { .wanted($0, isUrgent: !archiver.hasBase) } ?? .idle
        let before = link.order.withLock { shared in
            let before = shared
            shared = if case .written = before { .idle } else { order }
            return before
        }
        if case .written(let file) = before {
            attempt(.copy) { () throws(ArchiveError) in try archiver.offer(file) }
        } else if wanted != nil {
            link.baseBell.ring()
        }
    }

    /// True if there is more to copy.
    private mutating func copy() -> Bool {
        var hasMore = false
        let now = clock.now()
        let isDone = attempt(.copy) { [archiver] () throws(ArchiveError) in
            hasMore = try archiver.copy(at: now)
        }
        if !isDone { copyDue = MonotonicTime.now() + Self.copyPause }
        return hasMore
    }

    /// Does some work, and tells what came of it. False if it has failed.
    @discardableResult
    private func attempt(_ work: ArchiveStatus.Work, _ body: () throws(ArchiveError) -> Void) -> Bool {
        var failure: String?
        do throws(ArchiveError) { try body() } catch { failure = "\(error)" }
        link.status.update(from: archiver)
        link.status.note(work, failure: failure)
        return failure == nil
    }
}
