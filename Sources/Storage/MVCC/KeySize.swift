/// The bytes of the records of one key, before any compression.
package struct KeySize {
    package var key: [UInt8] = []
    /// Of the present record. Both are 0 if the key is deleted.
    package var bytes: Int64 = 0
    package var version: Int64 = 0
    /// Of all other records that are not compacted.
    package var historyBytes: Int64 = 0
}

extension Keyspace {
    /// Calls `body` for each key of the index from `start` on, until it returns false. Writes go on
    /// meanwhile, so the sizes are not all of one revision.
    package func forEachSize(from start: [UInt8], _ body: (KeySize) -> Bool) {
        // The pages grow, since many walks end after a few keys.
        var (start, workMax) = (start, 8)
        while true {
            let page = lock.read { index.sizes(from: start, workMax: workMax) }
            guard let last = page.last, page.allSatisfy(body) else { return }
            (start, workMax) = (last.key + [0], min(2 * workMax, 1024))
        }
    }

    /// Changes with each write, and when a compaction drops records.
    package var indexStamp: [Int64] {
        lock.read { [currentRevision, Int64(index.keyCount), Int64(index.olderCount)] }
    }
}
