import Glibc
import Journal
import Raft

/// Why the WAL cannot give the archive its next entries.
package enum GapCause: Error, Equatable, Sendable, CustomStringConvertible {
    case purged
    case unreadable(JournalError)
    case otherEntries
    case unmarked
    case noRoom

    package var description: String {
        switch self {
        case .purged:
            "the WAL no longer has the entries that it lacks; they are kept only while twice their size is "
                + "free on the WAL's disk, and the next snapshot has room"
        case .noRoom: "the entries that it lacks exceed --archive-max-bytes, and would fill its volume"
        case .unreadable(let error): "the WAL cannot be read: \(error)"
        case .otherEntries: "the WAL does not continue it, because a snapshot or other entries came between"
        case .unmarked:
            "it lacks more than \(Limits.unmarkedSize >> 20) MiB of entries that member/archive-times does "
                + "not list"
        }
    }

    /// Set if the process only lacks descriptors or memory, so that a later read may succeed.
    var passingError: DiskError? {
        guard case .unreadable(.disk(let error)) = self else { return nil }
        return [EMFILE, ENFILE, ENOMEM].contains(error.errno) ? error : nil
    }
}

/// Reads applied entries from the WAL, as a leader does for a slow follower, and cuts them into batches.
final class BatchReader {
    private let settings: ArchiveSettings
    private var cursor: CommittedEntries?
    private var readCount = 0

    init(_ settings: ArchiveSettings) { self.settings = settings }

    /// One batch for each mark. The first begins behind `index`.
    func batches(after index: LogIndex, for marks: [Mark]) throws(GapCause) -> [Batch] {
        guard let last = marks.last else { return [] }
        let request = LogRead(
            member: settings.identity.memberID, term: last.term, after: index, through: last.id,
            bytesMax: marks[...].size + Limits.unmarkedSize)
        var entries = try read(request)[...]
        guard entries.last?.index == last.end.index else { throw .unmarked }
        return try marks.map { mark throws(GapCause) in
            let logged = entries.prefix { $0.index <= mark.end.index }
            guard logged.last.map(mark.ends) == true else { throw .otherEntries }
            var batch = Batch(logged.map(settings.withoutSecrets), end: mark.end)
            entries.removeFirst(batch.entries.count)
            batch.isLate = batch.entries[0].index <= mark.after
            return batch
        }
    }

    private func read(_ request: LogRead) throws(GapCause) -> [Entry] {
        readCount += 1
        // The segments behind an old cursor may be gone although the wanted one is there.
        if !readCount.isMultiple(of: Limits.cursorReadsMax), cursor?.position == request.after,
            case .entries(let entries, _) = try? cursor?.read(request)
        {
            return entries
        }
        var cause = GapCause.otherEntries
        do throws(JournalError) {
            cursor = try CommittedEntries(
                in: settings.logDirectory, of: settings.identity, from: request.after, disk: settings.logDisk)
            if case .entries(let entries, _) = try cursor?.read(request) { return entries }
        } catch {
            cause = .unreadable(error)
        }
        cursor = nil
        throw settings.firstLoggedIndex > request.after ? .purged : cause
    }
}
