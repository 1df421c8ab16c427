import MVCC

/// Finds out whether the writes of a list of operations overlap, by the rules in TransactionValidation.swift.
///
/// The keys that are put are sorted once, so that each write covers a range of places among them. The writes
/// are then counted in the order of rule 3, and a put overlaps if its place is covered already.
struct WriteOverlap {
    /// A list of operations, as positions in `writes`.
    private struct List {
        var deletes: Range<Int>
        var nested: [(success: List, failure: List)]
        var puts: Range<Int>

        var all: Range<Int> { deletes.lowerBound..<puts.upperBound }
    }

    /// An empty `end` means the single key.
    private var writes: [(key: [UInt8], end: [UInt8])] = []
    private var putKeys: [[UInt8]] = []
    /// For each write the places in `putKeys` that it covers.
    private var places: [Range<Int>] = []
    /// A Fenwick tree. Its sum up to a place is the number of counted writes that cover the place.
    private var covers: [Int] = []

    /// `bytes` are those the operations were decoded from.
    static func exists(in operations: [Transaction.Operation], of bytes: borrowing RawSpan) -> Bool {
        var overlap = WriteOverlap()
        let list = overlap.collect(operations, in: bytes)
        if overlap.putKeys.isEmpty || overlap.writes.count == 1 { return false }
        overlap.putKeys.sort { order($0, $1) < 0 }
        overlap.places = overlap.writes.map { overlap.places(from: $0.key, to: $0.end) }
        overlap.covers = Array(repeating: 0, count: overlap.putKeys.count + 1)
        return overlap.overlaps(list)
    }

    private mutating func collect(_ operations: [Transaction.Operation], in bytes: borrowing RawSpan) -> List
    {
        let start = writes.count
        for case .deleteRange(let command) in operations { writes.append((command.key, command.rangeEnd)) }
        let deletes = start..<writes.count
        var nested: [(success: List, failure: List)] = []
        for case .transaction(let inner) in operations {
            nested.append((collect(inner.success, in: bytes), collect(inner.failure, in: bytes)))
        }
        let firstPut = writes.count
        for case .put(let command) in operations {
            let key = bytes.copied(command.key)
            writes.append((key, []))
            putKeys.append(key)
        }
        return List(deletes: deletes, nested: nested, puts: firstPut..<writes.count)
    }

    /// Counts all writes of the list, unless one overlaps.
    private mutating func overlaps(_ list: List) -> Bool {
        count(list.deletes, by: 1)
        for (success, failure) in list.nested {
            // The branches do not meet, so one is taken out while the other is checked. That is the smaller
            // one, or a write would be taken out once for each level above it.
            let (small, large) =
                success.all.count < failure.all.count ? (success, failure) : (failure, success)
            if overlaps(small) { return true }
            count(small.all, by: -1)
            if overlaps(large) { return true }
            count(small.all, by: 1)
        }
        for put in list.puts {
            if isCovered(places[put].lowerBound) { return true }
            count(put..<put + 1, by: 1)
        }
        return false
    }

    private mutating func count(_ positions: Range<Int>, by amount: Int) {
        for position in positions {
            add(amount, from: places[position].lowerBound)
            add(-amount, from: places[position].upperBound)
        }
    }

    private mutating func add(_ amount: Int, from place: Int) {
        var node = place + 1
        while node < covers.count {
            covers[node] += amount
            node += node & -node
        }
    }

    private func isCovered(_ place: Int) -> Bool {
        var (node, sum) = (place + 1, 0)
        while node > 0 {
            sum += covers[node]
            node -= node & -node
        }
        return sum > 0
    }

    private func places(from key: [UInt8], to end: [UInt8]) -> Range<Int> {
        let first = countKeys { Self.order($0, key) < 0 }
        let behind = countKeys { end.isEmpty ? Self.order($0, key) <= 0 : Self.order($0, end) < 0 }
        return first..<max(first, behind)
    }

    /// The number of keys at the front of `putKeys` that are accepted.
    private func countKeys(_ isBefore: ([UInt8]) -> Bool) -> Int {
        var (low, high) = (0, putKeys.count)
        while low < high {
            let middle = (low + high) / 2
            if isBefore(putKeys[middle]) { low = middle + 1 } else { high = middle }
        }
        return low
    }

    private static func order(_ a: [UInt8], _ b: [UInt8]) -> Int {
        // Bytes have no padding.
        unsafe KeyRange.compare(a.span.bytes, b.span.bytes)
    }
}
