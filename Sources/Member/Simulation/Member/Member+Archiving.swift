import Archive
import Journal
import MVCC
import MemberCore
import Raft
import Store
import Transfer

/// Does the work of the daemon's two threads for the archive, in a run that has one. The archive is a real
/// folder that all members share, and that no loss of power touches.
extension Member {
    private static let archiveInterval: UInt64 = 500_000

    /// Nothing may have been applied yet.
    func beginArchive(_ running: Running) throws {
        guard cluster.administrator != nil || cluster.scenario.lasting?.hasArchive == true, !isLeftOut else {
            return
        }
        var settings = ArchiveSettings(
            directory: cluster.archiveFolder, identity: LogMetadata(memberID: id, clusterID: cluster.id),
            tag: try ArchiveSettings.tag(at: directory.member + "/archive", on: disk),
            logDirectory: directory.wal)
        settings.logDisk = disk
        // A new base would hide it if a suspect continued the wrong files.
        if !isSuspect { settings.retention = Retention(sizeMax: cluster.scenario.archiveSizeMax) }
        let start = moment(running)
        let queue = ArchiveQueue(start: start, pacer: running.backlogs.pacer)
        let term = isForced ? nil : running.machine.consistentTerm
        running.archive = (
            queue, Archiver(settings, queue: queue, start: start, term: term, on: SystemDisk())
        )
        writeArchive(running)
    }

    /// Has to be called after the apply worker has taken the input.
    func archive(_ input: ApplyInput, _ running: Running) {
        switch input {
        case .committed(let entries, _):
            guard case .overflow = running.archive?.queue.push(Batch(entries, end: moment(running))) else {
                break
            }
            cluster.referee.expect(
                cluster.scenario.lasting?.bottleneck == .hangingArchive,
                "the sound archive of member \(place) has a gap")
        case .restore: _ = running.archive?.queue.skip(to: moment(running))
        case .readable, .stop: break
        }
    }

    func writeArchive(_ running: Running) {
        guard let (queue, archiver) = running.archive, !cluster.phase.isCalm || cluster.lasting != nil else {
            return
        }
        let isSlow = cluster.lasting?.suffers(self, from: .archive) == true
        // Under a lasting load the queue would ring sooner.
        let interval = Self.archiveInterval / (cluster.lasting == nil ? 1 : 10)
        plan(.archive(running.boot), in: interval + (isSlow ? 40 * UInt64(queue.size) : 0))
        if isHealing || cluster.lasting?.suffers(self, from: .hangingArchive) == true { return }
        let now = moment(running).time
        do {
            try archiver.writeEntries(at: now)
            if archiver.wantedBase(at: now) != nil {
                flush(running)
                let base = try ArchiveBase(of: running.keyspace.environment, at: now)
                try archiver.offer(try base.write(near: directory.database + "-base") { _ in })
            }
            while try archiver.copy(at: now) {}
        } catch {
            cluster.referee.fail("member \(place) cannot archive: \(error)")
        }
    }

    private func moment(_ running: Running) -> Archive.Moment {
        Archive.Moment(
            index: running.machine.consistentIndex, revision: running.keyspace.currentRevision,
            compacted: running.keyspace.compactedRevision,
            time: Timestamp(microseconds: Int64(cluster.now.microseconds) + timeError))
    }
}
