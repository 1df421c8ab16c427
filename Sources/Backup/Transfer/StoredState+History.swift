import Journal
import MVCC
import Raft
import Store

extension StoredState {
    /// The entry that the log of this state has, by its `HistoryStamp`.
    package var lastRequest: EntryPrint? {
        stamp.map {
            EntryPrint(EntryID(term: Term($0.term), index: LogIndex($0.index)), checksum: $0.checksum)
        }
    }

    /// Whether a log is of another history. `entry` is what it has at the index of `lastRequest`. An entry
    /// of another term proves nothing above `commit`, because it may have been replaced later.
    package func contradicts(_ entry: EntryPrint?, commit: LogIndex = LogIndex(0)) -> Bool {
        guard let entry, let lastRequest, entry != lastRequest else { return false }
        return entry.id == lastRequest.id || entry.id.index <= commit
    }
}
