/// The watchers of one stream that a compaction has ended. A client may cancel them like others, and then
/// waits for the response. One that does so does it at once, so only the latest are remembered.
package struct CompactedWatchIDs {
    private static let generationSize = 1 << 16

    private var newer: Set<Int64> = []
    private var older: Set<Int64> = []

    package init() {}

    package mutating func insert(_ id: Int64) {
        if newer.count == Self.generationSize { (older, newer) = (newer, []) }
        newer.insert(id)
    }

    /// Returns the id if it was there.
    @discardableResult package mutating func remove(_ id: Int64) -> Int64? {
        newer.remove(id) ?? older.remove(id)
    }
}
