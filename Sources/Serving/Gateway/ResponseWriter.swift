import EtcdAPI
import Wire

/// Writes protobuf messages as JSON: names as the protos have them, 64-bit numbers as texts, bytes as base64,
/// without what is zero or empty (protojson with UseProtoNames).
///
/// A singular field is expected once, and the elements of a list behind one another, as the services write
/// them.
struct ResponseWriter {
    /// How far an object is written.
    struct Object {
        let type: Schema.Message
        /// The number of the list whose elements are being written.
        fileprivate var list = 0

        init(_ type: Schema.Message) { self.type = type }
    }

    var json = JSONWriter(.short)

    /// A whole message.
    static func json(_ message: [UInt8], as type: Schema.Message) throws(WireError) -> [UInt8] {
        var writer = ResponseWriter()
        writer.json.bytes.reserveCapacity(message.count * 2 + 64)
        // The span ends with the call.
        unsafe try writer.append(message.span.bytes, 0..<message.count, as: type)
        return writer.json.bytes
    }

    /// A message of a stream, as the line `{"result":…}`.
    static func line(_ message: [UInt8], as type: Schema.Message) throws(WireError) -> [UInt8] {
        var writer = ResponseWriter()
        writer.json.bytes.reserveCapacity(message.count * 2 + 64)
        writer.beginLine()
        // The span ends with the call.
        unsafe try writer.append(message.span.bytes, 0..<message.count, as: type)
        writer.endLine()
        return writer.json.bytes
    }

    mutating func beginLine() {
        json.beginObject()
        json.key("result")
    }

    mutating func endLine() {
        json.endObject()
        json.layout("\n")
    }

    mutating func append(
        _ bytes: borrowing RawSpan, _ range: Range<Int>, as type: Schema.Message
    ) throws(WireError) {
        var object = Object(type)
        begin()
        var cursor = WireCursor(range: range)
        while let field = try cursor.next(in: bytes) { try append(field, of: bytes, to: &object) }
        end(object)
    }

    /// For an object whose fields come one by one.
    mutating func begin() { json.beginObject() }

    /// The same for a field of an object. Returns nil, and writes nothing, unless that field is a message.
    mutating func beginMessage(field number: Int, in object: inout Object) -> Object? {
        guard let type = object.type.field(number: number), case .message(let place) = type.kind else {
            return nil
        }
        if type.isRepeated { openElement(type, &object) } else { openMember(type, &object) }
        begin()
        return Object(Schema.messages[place])
    }

    /// Begins the text of a field whose base64 follows in pieces. Returns false unless the field has bytes.
    mutating func beginBytes(field number: Int, in object: inout Object) -> Bool {
        guard let type = object.type.field(number: number), case .bytes = type.kind else { return false }
        if type.isRepeated { openElement(type, &object) } else { openMember(type, &object) }
        json.raw(nil, "\"")
        return true
    }

    mutating func end(_ object: Object) {
        if object.list != 0 { json.endArray() }
        json.endObject()
    }

    mutating func append(
        _ field: WireField, of bytes: borrowing RawSpan, to object: inout Object
    ) throws(WireError) {
        guard let type = object.type.field(number: field.number) else { return }
        let number: UInt64
        let range: Range<Int>
        switch field.value {
        case .varint(let value), .fixed64(let value): (number, range) = (value, 0..<0)
        case .bytes(let value): (number, range) = (0, value)
        case .fixed32: return  // no message of ours has one
        }
        if type.isRepeated {
            openElement(type, &object)
        } else {
            if type.oneof == nil, number == 0, range.isEmpty, !type.isMessage { return }
            openMember(type, &object)
        }
        switch type.kind {
        case .message(let place): try append(bytes, range, as: Schema.messages[place])
        case .bytes: json.base64(of: bytes, range)
        case .string: json.text(utf8: bytes.extracting(range).copied())
        case .bool: json.flag(nil, number != 0)
        case .int64: json.number(nil, Int64(bitPattern: number), inQuotes: true)
        case .uint64: json.number(nil, number, inQuotes: true)
        case .int32: json.number(nil, Int32(truncatingIfNeeded: number))
        case .uint32: json.number(nil, number)
        case .double: json.raw(nil, "\(Double(bitPattern: number))")
        case .enumeration(let place): appendName(Int32(truncatingIfNeeded: number), place)
        }
    }

    private mutating func openMember(_ type: Schema.Field, _ object: inout Object) {
        if object.list != 0 {
            json.endArray()
            object.list = 0
        }
        json.key(prepared: type.key)
    }

    private mutating func openElement(_ type: Schema.Field, _ object: inout Object) {
        if object.list == type.number { return }
        openMember(type, &object)
        json.beginArray()
        object.list = type.number
    }

    /// An unknown value stays a number.
    private mutating func appendName(_ number: Int32, _ place: Int) {
        if let name = Schema.enumerations[place].name(of: number) {
            json.text(nil, name)
        } else {
            json.number(nil, number)
        }
    }
}

extension Schema.Field {
    fileprivate var isMessage: Bool { if case .message = kind { true } else { false } }
}
