import Journal
import Raft

/// How a member that starts continues its last run, so that a restart needs no base and leaves no gap.
///
/// The run may end before the database, if the archive was behind, or after it, because the database lags.
/// The member's log has the entries in between, and proves that the run is of the same history. A run
/// that ends with a base alone has no such proof, and is not continued.
struct Resumption {
    /// The last moment of the run.
    let end: Moment
    let base: FileHeader
    /// The last entries of the run, as far as the member has not applied them yet. They are in its log, but
    /// if that is an old copy, a leader may still replace them.
    let expected: [Entry]

    /// `start` is the last entry that the database holds. Nil if the run cannot be continued.
    init?(_ run: Run, start: LogIndex, settings: ArchiveSettings) {
        guard let stretch = run.stretches.last, let base = stretch.bases.last,
            stretch.to.index == run.lastIndex
        else { return nil }
        let end = stretch.to.index
        let from = max(stretch.from.index, end.lowered(by: Limits.comparedEntries))
        let logged = Self.entries(in: settings.logDirectory, after: from, through: end, on: settings.logDisk)
        // Release 1.6.0 has archived the entries as they were.
        let archived = run.entries(after: from, through: end).map(settings.withoutSecrets)
        guard archived.contains(where: \.isRequest), logged.count == Int(end - from),
            logged.map(settings.withoutSecrets) == archived
        else { return nil }
        self.end = stretch.to
        self.base = base.header
        expected = archived.filter { $0.index > start }
    }

    /// The consecutive entries behind `index` up to `last`, or fewer if the log lacks some.
    private static func entries(
        in directory: String, after index: LogIndex, through last: LogIndex, on disk: any Disk
    ) -> [Entry] {
        var entries: [Entry] = []
        guard index < last else { return [] }
        do throws(JournalError) {
            var reader = try LogReader(in: directory, from: index + 1, disk: disk)
            while let record = try reader.next() {
                // No later record replaces a committed entry.
                if record.kind == .state, let state = reader.withData({ try? HardState(decoding: $0) }),
                    state.commit >= last, entries.last?.index == last
                {
                    break
                }
                guard record.kind == .entry, let entry = reader.withData({ try? Entry(decoding: $0) }) else {
                    continue
                }
                // An entry replaces those at its index and above.
                while let old = entries.last, old.index >= entry.index { entries.removeLast() }
                guard entry.index == index + UInt64(entries.count + 1), entry.index <= last else { continue }
                entries.append(entry)
            }
        } catch {
            // The member writes the log meanwhile, so its end may be torn. The caller checks what was read.
        }
        return entries
    }
}
