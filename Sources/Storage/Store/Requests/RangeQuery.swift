import Wire

/// A RangeRequest. It contains copies of the keys.
///
/// It is decoded here and not by the generated messages, because those take more time than the search for the
/// key. Ranges are the reads of Kubernetes, and Txns its writes. Unknown fields are ignored.
package struct RangeQuery: Sendable, Equatable {
    package enum SortOrder: Int32, Sendable { case none, ascend, descend }
    package enum SortTarget: Int32, Sendable { case key, version, create, mod, value }

    package var key: [UInt8] = []
    package var rangeEnd: [UInt8] = []
    /// There is no limit if this is 0 or negative.
    package var limit: Int64 = 0
    /// The newest revision is read if this is 0 or negative.
    package var revision: Int64 = 0
    /// The requested order; nil if the number in the request means none. etcd 3.6 refuses that as "invalid
    /// sort option".
    package var sortOrder: SortOrder? = SortOrder.none
    package var sortTarget: SortTarget? = SortTarget.key
    package var serializable = false
    package var keysOnly = false
    package var countOnly = false
    /// The filters. A filter of 0 has no effect.
    package var minModRevision: Int64 = 0
    package var maxModRevision: Int64 = 0
    package var minCreateRevision: Int64 = 0
    package var maxCreateRevision: Int64 = 0

    package init(key: [UInt8], rangeEnd: [UInt8] = []) {
        self.key = key
        self.rangeEnd = rangeEnd
    }

    /// Decodes the message in `bytes`.
    package init(decoding bytes: borrowing RawSpan) throws(WireError) {
        try self.init(decoding: bytes, at: 0..<bytes.byteCount)
    }

    init(decoding bytes: borrowing RawSpan, at range: Range<Int>) throws(WireError) {
        var cursor = WireCursor(range: range)
        while let field = try cursor.nextInlined(in: bytes) {
            switch (field.number, field.value) {
            case (1, .bytes(let at)): key = bytes.copied(at)
            case (2, .bytes(let at)): rangeEnd = bytes.copied(at)
            case (5, .varint(let number)): sortOrder = SortOrder(rawValue: Int32(truncatingIfNeeded: number))
            case (6, .varint(let number)):
                sortTarget = SortTarget(rawValue: Int32(truncatingIfNeeded: number))
            case (_, .varint(let number)): set(field.number, to: number)
            default: break
            }
        }
    }

    private mutating func set(_ number: Int, to value: UInt64) {
        let signed = Int64(bitPattern: value)
        switch number {
        case 3: limit = signed
        case 4: revision = signed
        case 7: serializable = value != 0
        case 8: keysOnly = value != 0
        case 9: countOnly = value != 0
        case 10: minModRevision = signed
        case 11: maxModRevision = signed
        case 12: minCreateRevision = signed
        case 13: maxCreateRevision = signed
        default: break
        }
    }

    /// Throws if the request is invalid whatever the store contains.
    package func validate() throws(StoreError) {
        if key.isEmpty { throw .keyNotProvided }
        if sortOrder == nil || sortTarget == nil { throw .invalidSortOption }
    }

    /// True if one of the four filters by revision has an effect.
    package var isFiltered: Bool {
        minModRevision != 0 || maxModRevision != 0 || minCreateRevision != 0 || maxCreateRevision != 0
    }
}

extension RawSpan {
    /// Returns a copy of the bytes at `range`.
    func copied(_ range: Range<Int>) -> [UInt8] {
        // The ranges that WireCursor returns lie inside the bytes from which they were read.
        unsafe withUnsafeBytes { unsafe [UInt8](UnsafeRawBufferPointer(rebasing: $0[range])) }
    }
}
