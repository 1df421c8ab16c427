import Wire

/// Where the parts of a stored KeyValue lie in its bytes.
struct StoredPair {
    var key: Range<Int> = 0..<0
    var value: Range<Int> = 0..<0
    var lease: Int64 = 0

    /// Nil when the bytes are no KeyValue; the key space never stores such.
    init?(_ record: borrowing RawSpan) {
        var cursor = WireCursor()
        do {
            while let field = try cursor.next(in: record) {
                switch (field.number, field.value) {
                case (1, .bytes(let at)): key = at
                case (5, .bytes(let at)): value = at
                case (6, .varint(let number)): lease = Int64(bitPattern: number)
                default: break
                }
            }
        } catch { return nil }
    }
}
