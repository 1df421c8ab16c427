import Wire

/// A PutRequest. `key` and `value` are positions in the bytes from which it was decoded, so that nothing is
/// copied between the socket and the store.
///
/// Older members skip a field that is added here, so the cluster's version has to decide whether it takes
/// effect (docs/contributing.md, "A field of a write").
package struct PutCommand: Sendable, Equatable {
    package var key: Range<Int> = 0..<0
    package var value: Range<Int> = 0..<0
    package var lease: Int64 = 0
    package var wantsPrevious = false
    package var ignoreValue = false
    package var ignoreLease = false

    /// Reads the message that fills `bytes`.
    package init(decoding bytes: borrowing RawSpan) throws(WireError) {
        try self.init(decoding: bytes, at: 0..<bytes.byteCount)
    }

    /// Decodes the message at `range` of `bytes`. The positions are those in `bytes`.
    package init(decoding bytes: borrowing RawSpan, at range: Range<Int>) throws(WireError) {
        var cursor = WireCursor(range: range)
        while let field = try cursor.nextInlined(in: bytes) {
            switch (field.number, field.value) {
            case (1, .bytes(let at)): key = at
            case (2, .bytes(let at)): value = at
            case (3, .varint(let number)): lease = Int64(bitPattern: number)
            case (4, .varint(let number)): wantsPrevious = number != 0
            case (5, .varint(let number)): ignoreValue = number != 0
            case (6, .varint(let number)): ignoreLease = number != 0
            default: break
            }
        }
    }

    /// What the API refuses before proposing.
    package func validate() throws(StoreError) {
        if key.isEmpty { throw .keyNotProvided }
        if ignoreValue && !value.isEmpty { throw .valueProvided }
        if ignoreLease && lease != 0 { throw .leaseProvided }
    }

    /// The size that the check of the quota assumes: 256 bytes, the key and the value.
    package var quotaCost: Int { 256 + key.count + value.count }
}

/// A DeleteRangeRequest. It contains copies of the keys.
package struct DeleteRangeCommand: Sendable, Equatable {
    package var key: [UInt8] = []
    package var rangeEnd: [UInt8] = []
    package var wantsPrevious = false

    package init(key: [UInt8], rangeEnd: [UInt8] = []) {
        self.key = key
        self.rangeEnd = rangeEnd
    }

    /// Reads the message that fills `bytes`.
    package init(decoding bytes: borrowing RawSpan) throws(WireError) {
        try self.init(decoding: bytes, at: 0..<bytes.byteCount)
    }

    init(decoding bytes: borrowing RawSpan, at range: Range<Int>) throws(WireError) {
        var cursor = WireCursor(range: range)
        while let field = try cursor.nextInlined(in: bytes) {
            switch (field.number, field.value) {
            case (1, .bytes(let at)): key = bytes.copied(at)
            case (2, .bytes(let at)): rangeEnd = bytes.copied(at)
            case (3, .varint(let number)): wantsPrevious = number != 0
            default: break
            }
        }
    }

    /// What the API refuses before proposing.
    package func validate() throws(StoreError) {
        if key.isEmpty { throw .keyNotProvided }
    }
}
