/// What a salvage lacks of a database. The `Ledger` of that tells when records from elsewhere complete it.
package struct LostRecords {
    /// The records of bucket `key` whose place is known, by their keys.
    package internal(set) var damaged: [[UInt8]: DamagedRecord] = [:]
    /// The keys between which its other lost records lay: above the first, and up to the second.
    package internal(set) var gaps: [(floor: [UInt8], bound: [UInt8])] = []
    /// True if the records are not known to be those of the last commit.
    package internal(set) var mayLackLastCommit = false
    var found = Ledger()
    /// The keys that were found of each bucket that is not whole. Of bucket `key` only those in the gaps.
    var taken: [Bucket: Set<[UInt8]>] = [:]
    private let expected: Ledger

    init(of ledger: Ledger) { expected = ledger }

    package var isEmpty: Bool { Bucket.allCases.allSatisfy(isWhole) }

    package func isWhole(_ bucket: Bucket) -> Bool { found[bucket] == expected[bucket] }

    /// It may be 0 for a bucket that is not whole, but has earlier records in place of the right ones.
    package func count(in bucket: Bucket) -> Int {
        max(Int(expected[bucket].count) - Int(found[bucket].count), 0)
    }

    /// Whether the database may have had a record with this key, and none was found.
    package func mayLack(_ bucket: Bucket, _ key: [UInt8]) -> Bool {
        guard !isWhole(bucket), taken[bucket]?.contains(key) != true else { return false }
        return bucket != .key || damaged[key] != nil
            || gaps.contains {
                $0.floor.lexicographicallyPrecedes(key) && !$0.bound.lexicographicallyPrecedes(key)
            }
    }

    /// Whether these are exactly the records that the bucket lacks.
    package func isCompleted(_ bucket: Bucket, by records: [(key: [UInt8], value: [UInt8])]) -> Bool {
        var totals = found[bucket]
        for (key, value) in records { totals.add(Self.checksum(bucket, key, value)) }
        return totals == expected[bucket]
    }

    /// Counts a record that it `mayLack` as found.
    package mutating func take(_ bucket: Bucket, _ key: [UInt8], _ value: [UInt8]) {
        found[bucket].add(Self.checksum(bucket, key, value))
        taken[bucket, default: []].insert(key)
        if bucket == .key { damaged[key] = nil }
    }

    static func checksum(_ bucket: Bucket, _ key: [UInt8], _ value: [UInt8]) -> UInt32 {
        unsafe key.withUnsafeBytes { key in
            unsafe value.withUnsafeBytes { unsafe StoredRecord.checksum(bucket, key, $0) }
        }
    }
}
