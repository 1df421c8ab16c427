import MVCC

/// The sizes at which reads change their way. Work is counted in units: one is about what it takes to find
/// and copy a small pair, at most a microsecond.
package struct ReadLimits: Sendable {
    /// The units of one portion, which also has about that many keys at most.
    package var portionWork = 1024
    /// The bytes of records that count as one unit.
    package var unitBytes = 1024
    /// The bytes of pairs that an answer holds as a copy. Others stay in the database until they are sent.
    package var copiedBytesMax = 64 * 1024
    /// The pairs in the first message of a RangeStream.
    package var firstChunkPairs = 10
    /// The size of the `SortRoom`.
    package var sortedPairsMax = 1 << 20

    package init() {}

    /// The memory that a read needs: for what it keeps, for the copy and the keys of one more portion, and
    /// for the runs of a sort. Only a very long key, or a Txn of thousands of Ranges, takes more.
    package var workingBytes: Int { keptBytesMax + 2 * copiedBytesMax + 128 * portionWork }
    var portionBytes: Int { portionWork * unitBytes }
    /// The memory up to which an answer, or a chunk of one, is kept whole.
    var keptBytesMax: Int { 2 * copiedBytesMax }

    /// The same options for one portion.
    func bounding(_ options: SelectionOptions) -> SelectionOptions {
        var options = options
        (options.keysMax, options.bytesMax, options.keyBytesMax) = (portionWork, portionBytes, copiedBytesMax)
        return options
    }

    /// The units for making a selection, and for reading its records.
    func work(of selection: Selection) -> Int {
        8 + selection.visited / 8 + selection.matches.count + selection.fieldBytes / unitBytes
    }
}
