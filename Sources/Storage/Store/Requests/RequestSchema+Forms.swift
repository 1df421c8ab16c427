import Wire

/// Protobuf has many encodings of one request, and the decoders of etcd's releases do not agree on all of
/// them. The bytes of a client go into the log, so only the plain form may get there: known fields of the
/// right wire type, each at most once, with numbers in their shortest form.
extension RequestSchema {
    /// Why bytes are no request of this schema.
    package enum Fault: Error {
        case malformed
        /// Txns are nested deeper than `Transaction.depthMax`.
        case tooDeep
        case wireType(Int, field: StaticString)
    }

    /// A nested Txn is two messages deep.
    private static let depthMax = 2 * Transaction.depthMax

    /// The fields of a request that is checked within a few milliseconds.
    static let fewFields = 4096

    /// Whether the request has so many fields that checking it takes long. It reads only as many as decide
    /// that.
    @inline(__always) package func hasManyFields(_ bytes: borrowing RawSpan, beyond few: Int = fewFields)
        -> Bool
    {
        // A field has at least two bytes.
        bytes.byteCount > 2 * few
            && countFields(bytes, 0..<bytes.byteCount, beyond: 0, depth: 0) > min(few, Self.fewFields)
    }

    private func countFields(_ bytes: borrowing RawSpan, _ range: Range<Int>, beyond before: Int, depth: Int)
        -> Int
    {
        var (cursor, count) = (WireCursor(range: range), before)
        while count <= Self.fewFields, depth < Self.depthMax, let next = try? cursor.next(in: bytes) {
            count += 1
            switch (field(next.number)?.content, next.value) {
            case (.message(let schema)?, .bytes(let at)), (.list(let schema)?, .bytes(let at)):
                count = schema.countFields(bytes, at, beyond: count, depth: depth + 1)
            default: break
            }
        }
        return count
    }

    /// Whether the request is in the plain form. It reads each tag once and allocates nothing.
    package func isPlain(_ bytes: borrowing RawSpan) throws(Fault) -> Bool {
        try isPlain(bytes, 0..<bytes.byteCount, depth: 0)
    }

    private func isPlain(_ bytes: borrowing RawSpan, _ range: Range<Int>, depth: Int) throws(Fault) -> Bool {
        guard depth < Self.depthMax else { throw .tooDeep }
        var cursor = WireCursor(range: range)
        var isPlain = true
        // A bit for each field number; that of field 64 is bit 0.
        var seen: UInt64 = 0
        while true {
            let start = cursor.offset
            let next: WireField?
            do { next = try cursor.nextInlined(in: bytes) } catch { throw .malformed }
            guard let next else { return isPlain }
            guard let field = field(next.number) else {
                isPlain = false
                continue
            }
            var shortest = varintSize(UInt64(next.number) << 3)
            var bit: UInt64 = 1 &<< UInt64(next.number)
            switch (field.content, next.value) {
            case (.number, .varint(let number)):
                // The tenth byte of a negative number may have bits that some decoders refuse.
                if number > Int64.max { isPlain = false }
                shortest += varintSize(number)
            case (.enumeration, .varint(let number)):
                if number > Int32.max { isPlain = false }
                shortest += varintSize(number)
            case (.bytes, .bytes(let at)): shortest += varintSize(UInt64(at.count)) + at.count
            case (.message(let schema), .bytes(let at)), (.list(let schema), .bytes(let at)):
                if try !schema.isPlain(bytes, at, depth: depth + 1) { isPlain = false }
                if case .list = field.content { bit = 0 }
                shortest += varintSize(UInt64(at.count)) + at.count
            default: throw .wireType(next.value.wireType, field: field.name)
            }
            if seen & bit != 0 || cursor.offset - start != shortest { isPlain = false }
            seen |= bit
        }
    }

    /// Encodes the request anew in the plain form. Of a field that comes twice the last counts. Returns nil
    /// if etcd cannot read it either.
    ///
    /// Unlike `WireCursor` this passes over groups and field numbers of any size, because etcd copies such
    /// unknown fields of a client into its log.
    package func plainForm(of bytes: borrowing RawSpan) -> [UInt8]? {
        plainForm(of: bytes.copied()[...], depth: 0)
    }

    private func plainForm(of message: ArraySlice<UInt8>, depth: Int) -> [UInt8]? {
        guard depth < Self.depthMax else { return nil }
        var rest = message
        var fields: [(number: Int, encoded: [UInt8])] = []
        var openGroups = 0
        while !rest.isEmpty {
            guard let next = rest.popField() else { return nil }
            let isInGroup = openGroups > 0
            openGroups += next.wireType == 3 ? 1 : next.wireType == 4 ? -1 : 0
            guard openGroups >= 0 else { return nil }
            guard !isInGroup, let content = field(next.number)?.content else { continue }
            var encoded: [UInt8] = []
            switch (content, next.wireType) {
            case (.number, 0): encoded.appendField(next.number, always: next.varint)
            case (.enumeration, 0):
                let value = Int32(truncatingIfNeeded: next.varint)
                encoded.appendField(next.number, always: UInt64(truncatingIfNeeded: value))
            case (.bytes, 2): encoded.appendField(next.number, always: Array(next.payload))
            case (.message(let schema), 2), (.list(let schema), 2):
                guard let inner = schema.plainForm(of: next.payload, depth: depth + 1) else { return nil }
                encoded.appendField(next.number, always: inner)
            default: return nil
            }
            if case .list = content {} else { fields.removeAll { $0.number == next.number } }
            fields.append((next.number, encoded))
        }
        return openGroups == 0 ? fields.flatMap(\.encoded) : nil
    }
}

extension WireField.Value {
    fileprivate var wireType: Int {
        switch self {
        case .varint: 0
        case .fixed64: 1
        case .bytes: 2
        case .fixed32: 5
        }
    }
}

extension ArraySlice<UInt8> {
    /// Removes the first field. The beginning and the end of a group count as fields without content.
    fileprivate mutating func popField() -> (number: Int, wireType: Int, varint: UInt64, payload: Self)? {
        guard let tag = popVarint() else { return nil }
        let (number, wireType) = (Int(tag >> 3), Int(tag & 7))
        let size: UInt64?
        switch wireType {
        case 0: return popVarint().map { (number, wireType, $0, []) }
        case 1: size = 8
        case 2: size = popVarint()
        case 3, 4: size = 0
        case 5: size = 4
        default: size = nil
        }
        guard let size, size <= count else { return nil }
        defer { self = dropFirst(Int(size)) }
        return (number, wireType, 0, prefix(Int(size)))
    }

    private mutating func popVarint() -> UInt64? {
        var size = 0
        // The span ends with the call.
        let value = try? unsafe WireCursor.varint(in: span.bytes, at: &size)
        removeFirst(size)
        return value
    }
}
