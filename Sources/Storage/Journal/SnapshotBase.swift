import Raft

/// The snapshot before, opened so that the next one can be appended to its file and share its parts.
///
/// It holds a further hard link to the file under a temporary name, which becomes the name of the next one.
package final class SnapshotBase {
    let file: UnfinishedFile
    private let directory: SnapshotDirectory
    let contents: SnapshotContents

    /// Nil if a new file has to be begun: this one has an earlier version, is not private, or cannot be
    /// linked or written. Throws if it is damaged or cannot be read.
    package init?(_ id: EntryID, in directory: SnapshotDirectory) throws(JournalError) {
        let (path, disk) = (directory.path(of: id), directory.disk)
        guard directory.isPrivate(path), (try? disk.hasParts(at: path)) == true,
            let file = try? UnfinishedFile(directory.linkingPath, linkedTo: path, disk: disk)
        else { return nil }
        let contents = try SnapshotContents(path: path, disk: disk)
        // A snapshot that was received meanwhile may have taken the name.
        guard contents.version == .parts, contents.summary.metadata.id == id, let newest = contents.newest,
            let own = try? disk.identity(file.path), own == (try? disk.identity(path)),
            (try? file.resume(at: newest.list.upperBound)) == true
        else { return nil }
        self.file = file
        self.directory = directory
        self.contents = contents
    }

    /// See `SnapshotDirectory.isPrivate`. It may change while the next snapshot is written.
    package var isPrivate: Bool { directory.isPrivate(file.path) }

    package func parts(of bucket: String) -> [SnapshotPart] {
        contents.summary.parts.filter { $0.bucket == bucket }
    }

    package func survey(of bucket: String, _ kind: PartSurvey.Kind = .ofPresent) -> PartSurvey {
        PartSurvey(parts(of: bucket), in: contents, kind)
    }

    /// Whether the file has so few dead bytes that it goes on, if these are its parts now.
    package func isWorthKeeping(for parts: some Sequence<SnapshotPart>) -> Bool {
        Double(file.size) <= directory.growthMax * parts.reduce(0) { $0 + $1.usefulSize }
    }
}
