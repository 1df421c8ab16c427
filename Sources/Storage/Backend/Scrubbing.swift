extension Environment {
    /// The bytes of bucket `key` that one view reads for `scrub`.
    private static let scrubPortion = 256 << 10

    /// Verifies every record that exists now and is not deleted meanwhile. Returns false if it was given up.
    ///
    /// `goesOn` is told the bytes of each portion. No view is held while it runs, so it may pause for long.
    /// Damaged records that the environment tolerates are not thrown; `damage` tells of them afterwards.
    package func scrub(goesOn: (Int) -> Bool) throws(BackendError) -> Bool {
        for bucket in Bucket.allCases where bucket != .key {
            guard goesOn(try sizeOfRecords(in: bucket)) else { return false }
        }
        guard let end = try read().lastRevisionKey() else { return true }
        var place: [UInt8]? = [0]
        while let start = place {
            let portion = try verify(from: start, through: end)
            guard goesOn(portion.size) else { return false }
            place = portion.next
        }
        return true
    }

    /// Reads all records at full speed, unless damage is known already.
    package func verify() -> Bool { damage == nil && (try? scrub { _ in true }) == true && damage == nil }

    private func sizeOfRecords(in bucket: Bucket) throws(BackendError) -> Int {
        var size = 0
        try read().forEach(bucket) { key, value in
            size += key.byteCount + value.byteCount
            return true
        }
        return size
    }

    /// Reads one portion. Returns its bytes, and the key with which the next one begins.
    private func verify(
        from start: [UInt8], through end: [UInt8]
    ) throws(BackendError) -> (size: Int, next: [UInt8]?) {
        let transaction = try read()
        var prefetch = WalkPrefetch()
        unsafe start.withUnsafeBytes { unsafe prefetch.reached($0, in: transaction) }
        var cursor = try Cursor(transaction, .key)
        cursor.acceptsDamage = true
        var found = try unsafe start.withBuffer { (key) throws(BackendError) in try unsafe cursor.seek(key) }
        var size = 0
        while let record = unsafe found, unsafe !end.lexicographicallyPrecedes(record.key) {
            if size >= Self.scrubPortion { return unsafe (size, Array(record.key)) }
            size += unsafe record.key.count + record.value.count
            unsafe prefetch.reached(record.key, in: transaction)
            unsafe found = try cursor.next()
        }
        return (size, nil)
    }
}
