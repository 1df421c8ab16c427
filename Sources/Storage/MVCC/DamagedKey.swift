import Backend

/// What can still be told of a `DamagedRecord`.
package struct DamagedKey: Sendable {
    package let revision: Revision
    /// It is a guess unless the record `isOneBit`, and nil if there is not even one.
    package let key: [UInt8]?

    package init(_ record: DamagedRecord) {
        // The buffers do not leave the closures.
        let place = unsafe record.key.withUnsafeBytes { unsafe RevisionKey($0) }
        revision = place?.revision ?? Revision(main: 0)
        key = unsafe record.likelyValue.withUnsafeBytes { bytes in
            guard let place, let head = unsafe RecordHead(bytes), unsafe head.agrees(with: place) else {
                return nil
            }
            return unsafe Array(head.key)
        }
    }
}

extension Keyspace {
    /// Those that are known, the oldest first.
    package var damagedKeys: [DamagedKey] { environment.damagedRecords.map(DamagedKey.init) }

    /// Whether the damaged record has the present value of its key.
    package func isPresent(_ damaged: DamagedKey) -> Bool {
        // The buffer does not leave the closure.
        let match = lock.read {
            unsafe damaged.key?.withUnsafeBytes { unsafe index.match($0, at: currentRevision) }
        }
        return match?.revision == damaged.revision
    }

    /// False is cheap, and certain.
    package var mayHaveDamagedKeys: Bool { environment.mayHaveDamagedRecords }

    /// Whether the present value of a key in one of the ranges is known to be damaged.
    package func hasDamagedValue(in ranges: [KeyRange]) -> Bool {
        !ranges.isEmpty
            && damagedKeys.contains { damaged in
                guard let key = damaged.key, isPresent(damaged) else { return false }
                // Bytes have no padding.
                return ranges.contains { unsafe $0.contains(key.span.bytes) }
            }
    }

    /// The likely KeyValue of a match whose record is known to be damaged.
    package func likelyRecord(of match: Match) -> [UInt8]? {
        environment.damagedRecords.first { DamagedKey($0).revision == match.revision }?.likelyValue
    }
}
