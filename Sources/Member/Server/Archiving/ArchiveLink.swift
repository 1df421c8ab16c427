import Archive
import Backend
import DaemonConfiguration
import Journal
import Logging
import MVCC
import Net
import Pacing
import Raft
import Recovery
import RunningMember
import Store
import Synchronization
import Telemetry
import Transfer

/// The archive of a member, as its other threads see it. It exists only with --archive-dir.
///
/// Only the archive thread touches the archive's disk, and nothing waits for it. The base thread reads the
/// database, and writes only to the member's own disk.
final class ArchiveLink: Sendable {
    /// What the archive thread and the base thread tell each other.
    enum BaseOrder: Sendable {
        /// The archive thread has not seen yet whether the start needs a base.
        case undecided
        case idle
        /// A base at this index or a later one. It is urgent if nothing new can be restored without it.
        case wanted(LogIndex, isUrgent: Bool)
        case written(FileHandle)
    }

    /// For so long the member waits at its end for the archive. A start makes up for what is missing.
    private static let patienceAtStop = Duration.seconds(1)

    let timeline: Timeline
    let status: ArchiveStatus
    let order = Mutex(BaseOrder.undecided)
    let archiveBell: Doorbell
    let baseBell: Doorbell
    let isStopping = Atomic(false)
    private let hasEnded = Atomic(false)
    private let endBell: Doorbell
    private let keyspace: Keyspace

    /// Starts the threads, unless the member has no archive. Nothing may have been applied yet.
    static func start(
        _ configuration: ServerConfiguration, directory: DataDirectory, store: MemberStore,
        booted: borrowing Boot, telemetry: MemberTelemetry, threads: MemberThreads, links: MemberLinks
    ) throws -> ArchiveLink? {
        let flags = configuration.archive
        if flags.directory.isEmpty { return nil }
        var settings = ArchiveSettings(
            directory: flags.directory,
            identity: LogMetadata(memberID: store.membership.localID, clusterID: store.membership.clusterID),
            tag: try ArchiveSettings.tag(at: directory.member + "/archive", on: SystemDisk()),
            logDirectory: directory.wal)
        settings.retention = Retention(
            age: flags.retention > .zero ? flags.retention : nil,
            sizeMax: flags.bytesMax > 0 ? UInt64(flags.bytesMax) : nil)
        settings.withoutSecrets = { $0.withoutPassword }
        settings.sparedDirectories = [directory.snapshots, directory.wal]
        settings.memberReserve = { [status = links.status] in UInt64(status.volume?.nextSnapshot.bytes ?? 0) }
        let (state, logged, mayResume) = (booted.state, booted.lastLogged, !booted.isForced)
        let start = store.keyspace.moment(at: state.consistentIndex)
        let timeline = Timeline(
            start: start, term: state.consistentTerm, logged: logged,
            savedAt: directory.member + "/archive-times", settings, pacer: links.backlogs.pacer)
        let link = try ArchiveLink(store.keyspace, timeline, settings, telemetry: telemetry)
        timeline.followWAL { [status = links.status] in status.durableIndex }
        let view = OwnershipTransfer(try ArchiveBase(of: store.keyspace.environment, at: start.time))
        try threads.start("archive-base") {
            var thread = ArchiveBaseThread(link, links: links, folder: directory.snapshots)
            thread.run(beginningWith: view)
        }
        try Thread(name: "archive") { [settings] in
            let disk = SystemDisk(sparesCache: true)
            let archiver = Archiver(settings, timeline: timeline, mayResume: mayResume, on: disk)
            var thread = ArchiveThread(archiver, link)
            if link.waitUntilHealed(directory) { thread.run() }
            link.hasEnded.store(true, ordering: .releasing)
            link.endBell.ring()
        }.detach()
        return link
    }

    private init(
        _ keyspace: Keyspace, _ timeline: Timeline, _ settings: ArchiveSettings, telemetry: MemberTelemetry
    ) throws {
        self.keyspace = keyspace
        self.timeline = timeline
        status = ArchiveStatus(settings, timeline: timeline, telemetry: telemetry)
        (archiveBell, baseBell, endBell) = (try Doorbell(), try Doorbell(), try Doorbell())
    }

    /// The state of a member that heals may turn out to be of another history, so nothing is archived before
    /// it was compared. False if the member stops first.
    private func waitUntilHealed(_ directory: DataDirectory) -> Bool {
        while (try? PromiseFile(.healing, in: directory, on: SystemDisk()).read()) != nil {
            if isStopping.load(ordering: .acquiring) { return false }
            archiveBell.wait(timeout: .milliseconds(250))
        }
        return true
    }

    /// The indexes from which the WAL has to be kept.
    var claims: [LogIndex] { timeline.claims }

    /// Has to be called after each batch, by whoever has applied it.
    func applied(_ entries: [Entry]) {
        guard let last = entries.last else { return }
        let wasFilled = timeline.fillsFile
        timeline.note(Batch(entries, end: keyspace.moment(at: last.index)))
        if !wasFilled, timeline.fillsFile { archiveBell.ring() }
    }

    /// Has to be called when a received snapshot has replaced the state.
    func restored(to index: LogIndex) {
        let before = timeline.skip(to: keyspace.moment(at: index))
        // A member that has just joined had nothing to archive.
        if before.index > LogIndex(0) {
            status.gap(after: before, "the member got a snapshot in place of the entries that it had missed")
        }
        archiveBell.ring()
    }

    /// Has to be called when nothing is applied any more. It does not wait for an archive that is behind.
    func stop() {
        isStopping.store(true, ordering: .releasing)
        archiveBell.ring()
        baseBell.ring()
        let deadline = MonotonicTime.now() + (status.isBehind ? .zero : Self.patienceAtStop)
        while !hasEnded.load(ordering: .acquiring), MonotonicTime.now() < deadline {
            endBell.wait(timeout: deadline - MonotonicTime.now())
        }
        do throws(DiskError) { try timeline.save() } catch { status.notSaved(error) }
    }
}

extension Keyspace {
    fileprivate func moment(at index: LogIndex) -> Moment {
        Moment(index: index, revision: currentRevision, compacted: compactedRevision, time: .now())
    }
}
