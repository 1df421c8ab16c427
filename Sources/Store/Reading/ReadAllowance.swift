import MVCC

/// Work on reads is counted in units. One is about what it takes to find and copy a small pair, at most a
/// microsecond.
package enum ReadWork {
    /// The work of one portion of a long read, which also has at most so many keys.
    package static let portion = 1024
    /// Bytes of records that count as one unit.
    static let unitBytes = 1024
    /// The most bytes of pairs that an answer holds as a copy. More are read while the client takes them.
    package static let copiedBytesMax = 64 * 1024
}

extension SelectionOptions {
    /// These options for a portion of about so many units.
    func bounded(by work: Int = ReadWork.portion) -> SelectionOptions {
        var options = self
        (options.keysMax, options.bytesMax) = (work, work * ReadWork.unitBytes)
        return options
    }
}

extension Selection {
    /// The units for making it, and for reading its records.
    var work: Int { 8 + visited / 8 + matches.count + fieldBytes / ReadWork.unitBytes }
}

/// What a request may read at once. What is more than that is read in portions (`LongRead`).
package struct ReadAllowance {
    /// The units that are left; below 0 after a selection that took more.
    package var work: Int
    private var bytes = ReadWork.copiedBytesMax

    package init(work: Int = 2 * ReadWork.portion) { self.work = work }

    /// Evaluates `query`, or returns nil if that is too much work.
    mutating func answer(_ query: borrowing RangeQuery, _ select: Selecting) throws(MVCCError) -> RangeAnswer?
    {
        guard work > 0 else { return nil }
        let selection = try select(query.range, query.revision, query.options.bounded(by: work))
        work -= selection.work
        if selection.rest == nil { return try RangeAnswer(query, selection) }
        selection.release()
        return nil
    }

    /// The same for an answer that is to be copied, which is nil also if it is too large for that.
    mutating func smallAnswer(
        _ query: borrowing RangeQuery, _ select: Selecting
    ) throws(MVCCError) -> RangeAnswer? {
        guard let answer = try answer(query, select) else { return nil }
        let size = try answer.bodySize()
        guard size <= bytes else {
            answer.release()
            return nil
        }
        bytes -= size
        return answer
    }

    /// Evaluates `query` on the newest state `reader` sees, or returns nil if that is too much work.
    package mutating func answer(
        _ query: RangeQuery, from reader: KeyspaceReader
    ) throws(ReadError) -> RangeAnswer? {
        do {
            return try answer(query) { (range, revision, options) throws(MVCCError) in
                try reader.select(range, revision: revision, options: options)
            }
        } catch {
            throw ReadError(error)
        }
    }
}
