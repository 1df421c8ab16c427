import EtcdAPI
import Wire

extension Transaction {
    /// Throws what `validate` would throw for a count or for a single operation, but holds only one operation
    /// at a time. Decoded whole, a million empty operations take a hundred times the size of their request.
    /// Malformed bytes are left to the decoder.
    package static func precheck(_ bytes: borrowing RawSpan, operationsMax: Int) throws(StoreError) {
        try precheck(bytes, at: 0..<bytes.byteCount, allowance: operationsMax, depth: 0)
    }

    private static func precheck(
        _ bytes: borrowing RawSpan, at range: Range<Int>, allowance: Int, depth: Int
    ) throws(StoreError) {
        guard depth < RequestSchema.nestingMax else { return }
        // Comparisons, success and failure are the fields 1 to 3.
        var lists: [[Range<Int>]] = [[], [], []]
        var cursor = WireCursor(range: range)
        while let field = try? cursor.next(in: bytes) {
            guard case .bytes(let at) = field.value, lists.indices.contains(field.number - 1) else {
                continue
            }
            guard lists[field.number - 1].count < allowance else { throw .tooManyOperations }
            lists[field.number - 1].append(at)
        }
        for at in lists[0] where (try? Comparison(decoding: bytes, at: at))?.key.isEmpty == true {
            throw .keyNotProvided
        }
        let left = allowance - lists.reduce(0) { max($0, $1.count) }
        for at in lists[1] + lists[2] {
            cursor = WireCursor(range: at)
            var last: (number: Int, at: Range<Int>)?
            while let field = try? cursor.next(in: bytes) {
                if case .bytes(let at) = field.value, field.number <= 4 { last = (field.number, at) }
            }
            switch last {
            case (1, let at)?: try (try? RangeQuery(decoding: bytes, at: at))?.validate()
            case (2, let at)?: try (try? PutCommand(decoding: bytes, at: at))?.validate()
            case (3, let at)?: try (try? DeleteRangeCommand(decoding: bytes, at: at))?.validate()
            case (_, let at)?: try precheck(bytes, at: at, allowance: left, depth: depth + 1)
            case nil: throw .keyNotFound
            }
        }
    }
}
