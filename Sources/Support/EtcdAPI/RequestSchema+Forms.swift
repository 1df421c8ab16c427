import Wire

/// Protobuf has many encodings of one request, and the decoders of etcd's releases do not agree on all of
/// them. The bytes of a client go into the log, or through the proxy, so only the plain form may get there:
/// known fields of the right wire type, each at most once and one of a `oneof`, with numbers in their
/// shortest form, and without empty bytes.
///
/// Most releases of etcd take a `range_end` that is present and empty for "to the last key", and check the
/// permission for one key. Their own encoder leaves the field out.
extension RequestSchema {
    /// Why bytes are no request of this schema.
    package enum Fault: Error {
        case malformed
        /// Txns are nested deeper than `nestingMax`.
        case tooDeep
        case wireType(Int, field: StaticString)

        /// What etcd says. Each level of a Txn counts against --max-txn-ops there.
        package var text: String {
            switch self {
            case .malformed: "grpc: error unmarshalling request: unexpected EOF"
            case .tooDeep: "etcdserver: too many operations in txn request"
            case .wireType(let type, let field):
                "grpc: error unmarshalling request: proto: wrong wireType = \(type) for field \(field)"
            }
        }
    }

    /// Txns that are nested deeper are refused, before they can exhaust the stack. Each level has at least
    /// one operation, and --max-txn-ops is 128, so no valid request is refused.
    package static let nestingMax = 512

    /// A nested Txn is two messages deep.
    private static let depthMax = 2 * nestingMax

    /// The fields of a request that is checked within a few milliseconds.
    package static let fewFields = 4096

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
        // A bit for each field number; that of field 64 is bit 0. All choices share bit 63.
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
            var bit: UInt64 = 1 &<< UInt64(field.isChoice ? 63 : next.number)
            switch (field.content, next.value) {
            case (.number, .varint(let number)):
                // The tenth byte of a negative number may have bits that some decoders refuse.
                if number > Int64.max { isPlain = false }
                shortest += varintSize(number)
            case (.enumeration, .varint(let number)):
                if number > Int32.max { isPlain = false }
                shortest += varintSize(number)
            case (.bytes, .bytes(let at)):
                if at.isEmpty, !field.isChoice { isPlain = false }
                shortest += varintSize(UInt64(at.count)) + at.count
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

    /// The request as it is if that is plain, and otherwise encoded anew.
    package func plain(_ request: [UInt8]) throws(Fault) -> [UInt8] {
        // The span does not outlive `request`.
        let bytes = unsafe request.span.bytes
        guard let plain = try isPlain(bytes) ? request : plainForm(of: bytes) else { throw .malformed }
        return plain
    }

    /// Encodes the request anew in the plain form. Of a field that comes twice the last counts, but two
    /// messages are merged, as by etcd. Returns nil if etcd cannot read it either.
    ///
    /// Unlike `WireCursor` this passes over groups and field numbers of any size, because etcd copies such
    /// unknown fields of a client into its log.
    package func plainForm(of bytes: borrowing RawSpan) -> [UInt8]? {
        plainForm(merging: [bytes.copied()[...]], depth: 0)
    }

    private func plainForm(merging messages: [ArraySlice<UInt8>], depth: Int) -> [UInt8]? {
        guard depth < Self.depthMax else { return nil }
        var fields: [ReadField] = []
        guard messages.allSatisfy({ read($0, into: &fields) }) else { return nil }
        var encoded: [UInt8] = []
        for each in fields {
            switch each.field.content {
            case .number: encoded.appendField(each.number, always: each.varint)
            case .enumeration:
                let value = Int32(truncatingIfNeeded: each.varint)
                encoded.appendField(each.number, always: UInt64(truncatingIfNeeded: value))
            case .bytes:
                guard let last = each.payloads.last, !last.isEmpty || each.field.isChoice else { continue }
                encoded.appendField(each.number, always: Array(last))
            case .message(let schema), .list(let schema):
                guard let inner = schema.plainForm(merging: each.payloads, depth: depth + 1) else {
                    return nil
                }
                encoded.appendField(each.number, always: inner)
            }
        }
        return encoded
    }

    /// A known field with all that the message has said of it. Each element of a list is one of these.
    private struct ReadField {
        let number: Int
        let field: Field
        var varint: UInt64 = 0
        var payloads: [ArraySlice<UInt8>] = []
    }

    /// Returns false if the message is malformed.
    private func read(_ message: ArraySlice<UInt8>, into fields: inout [ReadField]) -> Bool {
        var (rest, openGroups) = (message, 0)
        while !rest.isEmpty {
            guard let next = rest.popField() else { return false }
            let isInGroup = openGroups > 0
            openGroups += next.wireType == 3 ? 1 : next.wireType == 4 ? -1 : 0
            guard openGroups >= 0 else { return false }
            guard !isInGroup, let field = field(next.number) else { continue }
            if field.isChoice { fields.removeAll { $0.field.isChoice && $0.number != next.number } }
            let earlier: Int?
            switch (field.content, next.wireType) {
            case (.list, 2): earlier = nil
            case (.number, 0), (.enumeration, 0), (.bytes, 2), (.message, 2):
                earlier = fields.firstIndex { $0.number == next.number }
            default: return false
            }
            if earlier == nil { fields.append(ReadField(number: next.number, field: field)) }
            let place = earlier ?? fields.count - 1
            fields[place].varint = next.varint
            if next.wireType == 2 { fields[place].payloads.append(next.payload) }
        }
        return openGroups == 0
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
