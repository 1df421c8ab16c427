import EtcdAPI
import MVCC
import Raft
import Wire

extension StateMachine {
    /// Reads the records that these entries need side by side, where each entry would wait for its own.
    func prefetch(for entries: [Entry]) {
        var options = SelectionOptions()
        (options.wantsRecords, options.wantsTotal, options.limit) = (false, false, 1)
        let state = keyspace.beginWrite()
        var records: [Revision] = []
        // The further records of a range are read portion by portion when it is compared.
        for range in entries.flatMap(\.rangesToRead) where !range.start.isEmpty {
            if let match = try? state.select(range, options: options).matches.first {
                records.append(match.revision)
            }
        }
        state.commit()
        keyspace.load(records)
    }
}

extension Entry {
    /// Whether applying it may read a record even while `StateMachine.isDatabaseCold`.
    package var readsRecords: Bool { !rangesToRead.isEmpty }

    /// The keys whose values or leases it compares or keeps.
    fileprivate var rangesToRead: [KeyRange] {
        guard let request else { return [] }
        // The span does not outlive `data`.
        let bytes = unsafe data.span.bytes
        var open: [Transaction.Operation] = []
        if request.kind == .put, let put = try? PutCommand(decoding: bytes, at: request.at), put.keepsSome {
            open = [.put(put)]
        } else if request.kind == .txn, let transaction = try? Transaction(decoding: bytes, at: request.at) {
            open = [.transaction(transaction)]
        }
        var ranges: [KeyRange] = []
        while let operation = open.popLast() {
            switch operation {
            case .put(let put) where put.keepsSome: ranges.append(KeyRange(key: bytes.copied(put.key)))
            case .transaction(let transaction):
                for comparison in transaction.compares where comparison.needsRecords {
                    ranges.append(KeyRange(key: comparison.key, rangeEnd: comparison.rangeEnd))
                }
                open += transaction.success + transaction.failure
            case .put, .range, .deleteRange, .empty: break
            }
        }
        return ranges
    }
}
