import Archive
import Glibc
import Journal
import Logging
import MVCC
import Net
import Pacing
import Raft
import Recovery
import RunningMember
import Synchronization
import Transfer

/// The thread that writes the bases of the archive, as files without a name on the member's own disk. The
/// archive thread copies them from there, so a slow archive holds no compaction back.
///
/// It also looks after the backlog of the archive thread, which that cannot do while it hangs.
struct ArchiveBaseThread {
    /// For so long the view of the start is kept, while it is not known whether it is needed.
    private static let patienceAtStart = Duration.seconds(10)
    private static let pauseAfterFailure = Duration.seconds(10)
    private static let pollInterval = Duration.milliseconds(250)
    private static let purgeInterval = Duration.seconds(5)

    private let link: ArchiveLink
    private let links: MemberLinks
    private let folder: String
    private var nextTry = MonotonicTime.now()
    /// The claims for which the WAL was last asked to drop segments, and until when it is not asked again.
    private var told = (claims: [LogIndex](), until: MonotonicTime.now())

    init(_ link: ArchiveLink, links: MemberLinks, folder: String) {
        self.link = link
        self.links = links
        self.folder = folder
    }

    private var keyspace: Keyspace { links.backlogs.keyspace }
    private var isStopping: Bool { link.isStopping.load(ordering: .acquiring) }

    /// Runs until the member stops. `first` is the database before anything was applied: with it as the base,
    /// a new archive has every moment from the start on.
    mutating func run(beginningWith first: OwnershipTransfer<ArchiveBase>) {
        Thread.standBack(by: PacedWork.niceness)
        var view: ArchiveBase? = first.take()
        let deadline = MonotonicTime.now() + Self.patienceAtStart
        var wasUndecided = false
        while !isStopping {
            let order = link.order.withLock { $0 }
            if case .wanted(_, true) = order, wasUndecided, view == nil {
                link.status.gap("it could not be reached at the start, or the member was healing")
            }
            wasUndecided = if case .undecided = order { true } else { false }
            switch order {
            case .undecided: if MonotonicTime.now() >= deadline { view = nil }
            case .idle, .written: view = nil
            case .wanted(let index, let isUrgent):
                if MonotonicTime.now() >= nextTry { write(view.take(), atLeast: index, isUrgent: isUrgent) }
            }
            watchBacklog()
            link.baseBell.wait(timeout: Self.pollInterval)
        }
    }

    private mutating func watchBacklog() {
        do throws(DiskError) { try link.timeline.saveIfDue() } catch { link.status.notSaved(error) }
        link.status.checkLag(within: links.status.volume)
        guard case let claims = link.claims, claims != told.claims, MonotonicTime.now() >= told.until else {
            return
        }
        told = (claims, MonotonicTime.now() + Self.purgeInterval)
        // If the mailbox is full, the segments go with the next snapshot.
        links.switchboard.replica.push(.archiveAdvanced)
    }

    private mutating func write(_ kept: ArchiveBase?, atLeast index: LogIndex, isUrgent: Bool) {
        do throws(TransferError) {
            let view = if let kept { kept } else { try ArchiveBase(of: keyspace.environment, at: .now()) }
            guard view.index >= index else {
                // A full mailbox causes a flush as well.
                links.switchboard.flush.push(.atOnce)
                return
            }
            let file = try write(view, isUrgent: isUrgent)
            link.order.withLock { $0 = .written(file) }
            link.archiveBell.ring()
            link.status.note(.base, failure: nil)
        } catch {
            nextTry = MonotonicTime.now() + Self.pauseAfterFailure
            if !isStopping { link.status.note(.base, failure: "\(error)") }
        }
    }

    private mutating func write(_ view: ArchiveBase, isUrgent: Bool) throws(TransferError) -> FileHandle {
        var (work, timer) = (PacedWork(links.backlogs.pacer), StepTimer())
        return try view.write(near: folder + "/tmp-archive", on: links.volume.disk) {
            size throws(TransferError) in
            // As much stays free as the file has taken, for the log and the database.
            guard links.volume.disk.freeBytes(at: folder) ?? .max >= size else {
                throw .system(call: "write a base in", path: folder, errno: ENOSPC)
            }
            let urgency = links.backlogs.urgencyOfHolds
            let pause = work.pause(
                isUrgent && urgency == .routine ? .pressing : urgency, processorTime: timer.lap())
            let end = MonotonicTime.now() + pause
            while !isStopping, MonotonicTime.now() < end {
                link.baseBell.wait(timeout: end - MonotonicTime.now())
            }
            if isStopping { throw .cancelled }
            watchBacklog()
        }
    }
}
