import Archive
import Journal
import MVCC
import Pacing
import Raft
import Recovery
import Store
import Transfer

/// Does the work of the daemon's two threads for the archive, in a run that has one. The archive is a real
/// folder that all members share, and that no loss of power touches.
extension Member {
    private static let archiveInterval: UInt64 = 500_000

    /// Nothing may have been applied yet.
    func makeArchive(_ machine: StateMachine, after booted: borrowing Boot, pacer: Pacer) throws -> (
        Timeline, Archiver
    )? {
        guard cluster.scenario.hasArchive, !isLeftOut else { return nil }
        var settings = ArchiveSettings(
            directory: cluster.archiveFolder, identity: LogMetadata(memberID: id, clusterID: cluster.id),
            tag: try ArchiveSettings.tag(at: directory.member + "/archive", on: disk),
            logDirectory: directory.wal)
        settings.logDisk = disk
        // A new base would hide it if a suspect continued the wrong files.
        if !isSuspect { settings.retention = Retention(sizeMax: cluster.scenario.archiveSizeMax) }
        let timeline = Timeline(
            start: moment(machine), term: machine.consistentTerm, logged: booted.lastLogged,
            savedAt: directory.member + "/archive-times", settings, pacer: pacer)
        return (
            timeline, Archiver(settings, timeline: timeline, mayResume: !booted.isForced, on: SystemDisk())
        )
    }

    /// Has to be called after the apply worker has applied these entries, or a snapshot for nil.
    func archive(_ entries: [Entry]?) {
        guard let running, let timeline = running.archive?.timeline else { return }
        let end = moment(running.machine)
        if let entries { timeline.note(Batch(entries, end: end)) } else { _ = timeline.skip(to: end) }
    }

    func writeArchive(_ running: Running) {
        guard let (timeline, archiver) = running.archive,
            !cluster.phase.isCalm || cluster.administrator == nil
        else { return }
        let isSlow = cluster.lasting?.suffers(self, from: .archive) ?? cluster.scenario.hasSlowArchive
        plan(.archive(running.boot), in: isSlow ? cluster.scenario.archiveFileTime : Self.archiveInterval)
        if isHealing || cluster.lasting?.suffers(self, from: .hangingArchive) == true { return }
        if timeline.fillsFile { cluster.count(.archiveIsBehind) }
        let now = moment(running.machine).time
        do {
            while try archiver.writeEntries(at: now), !isSlow {}
            for case .gap(_, let cause) in exchange(&archiver.events, with: []) { judge(gap: cause) }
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

    /// Only damage or a lack of space explains a gap, or a snapshot before the last start.
    private func judge(gap cause: GapCause) {
        cluster.note("member \(place) has a gap in its archive: \(cause)")
        let mayFollowSnapshot = boots > 1 && (cause == .otherEntries || cause == .purged)
        let mayHaveMadeRoom = cause == .purged && (drawnVolumeSize != nil || wasDeniedSpace)
        cluster.referee.expect(
            wasDamaged || cluster.administrator != nil || mayFollowSnapshot || mayHaveMadeRoom,
            "the archive of member \(place) has a gap: \(cause)")
    }

    private func moment(_ machine: StateMachine) -> Archive.Moment {
        Archive.Moment(
            index: machine.consistentIndex, revision: machine.keyspace.currentRevision,
            compacted: machine.keyspace.compactedRevision,
            time: Timestamp(microseconds: Int64(cluster.now.microseconds) + timeError))
    }
}

extension Scenario {
    var hasArchive: Bool { !incidents.isEmpty || lasting?.hasArchive ?? hasSlowArchive }
    /// Whether the members of a run with faults have archives that stay slow to its end.
    var hasSlowArchive: Bool { seed.isMultiple(of: 5) && incidents.isEmpty && !isDrill }
    /// The microseconds that a slow archive takes for a file.
    var archiveFileTime: UInt64 { [700_000, 2_000_000, 4_000_000][Int(seed % 3)] }
}
