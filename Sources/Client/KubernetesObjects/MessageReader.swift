import Archive
import Wire

/// Turns the protobuf of one object into nodes. Whoever wrote the bytes is not trusted.
struct MessageReader {
    /// The bytes contradict the schema, or exceed a limit.
    struct Unreadable: Error {}

    /// Kubernetes' deepest messages have about 12 levels.
    private static let depthMax = 32
    /// The seconds of the years 1 to 9999.
    private static let times: ClosedRange<Int64> = -62_135_596_800...253_402_300_799

    private let bytes: [UInt8]
    /// The fields and lines of text that may still be read. They bound the size of the YAML.
    private var budget = 200_000
    private var depth = 0

    static func read(_ bytes: [UInt8], as schema: Schema.Message) throws -> Node {
        var reader = MessageReader(bytes)
        return try reader.message(reader.fields(at: bytes.indices), schema)
    }

    private init(_ bytes: [UInt8]) { self.bytes = bytes }

    /// The values of a message by the numbers of their fields.
    private mutating func fields(at range: Range<Int>) throws -> [Int: [WireField.Value]] {
        var values: [Int: [WireField.Value]] = [:]
        var cursor = WireCursor(range: range)
        // The span lives no longer than the call.
        while let field = try unsafe cursor.next(in: bytes.span.bytes) {
            try spend(1)
            values[field.number, default: []].append(field.value)
        }
        return values
    }

    private mutating func spend(_ count: Int) throws {
        budget -= count
        if budget < 0 { throw Unreadable() }
    }

    private mutating func message(_ fields: [Int: [WireField.Value]], _ schema: Schema.Message) throws -> Node
    {
        guard depth < Self.depthMax else { throw Unreadable() }
        depth += 1
        defer { depth -= 1 }
        let entries = try fields.sorted { $0.key < $1.key }.flatMap { number, values in
            if let field = schema[number] { return try self.entries(values, of: field) }
            let nodes = try values.map { try guess($0) }
            return [Node.Entry(name: String(number), value: nodes.count == 1 ? nodes[0] : .list(nodes))]
        }
        return .map(entries)
    }

    private mutating func entries(_ values: [WireField.Value], of field: Schema.Field) throws -> [Node.Entry]
    {
        let value: Node =
            switch field.shape {
            case .list: .list(try values.map { try node($0, field.type) })
            case .map: .map(try values.map { try mapEntry($0, field.type) })
            case .one, .omitEmpty, .inline: try node(values.last, field.type)
            }
        if field.shape == .inline { return value.entries }
        return field.shape == .omitEmpty && value.isZero ? [] : [Node.Entry(name: field.name, value: value)]
    }

    private mutating func mapEntry(_ value: WireField.Value, _ type: Substring) throws -> Node.Entry {
        let pair = try fields(at: range(value))
        let name = String(decoding: bytes[try range(pair[1]?.last)], as: UTF8.self)
        return Node.Entry(name: name, value: try node(pair[2]?.last, type))
    }

    private mutating func node(_ value: WireField.Value?, _ type: Substring) throws -> Node {
        switch Schema.Scalar(rawValue: type) {
        case .string: return try text(value)
        case .bytes: return .bytes(Array(bytes[try range(value)]))
        case .bool: return .literal(String(try number(value) != 0))
        case .int: return .literal(String(try number(value)))
        case .time: return try time(value).map { .text(Array("\($0.prefix { $0 != "." })Z".utf8)) } ?? .null
        case .microTime: return try time(value).map { .text(Array($0.utf8)) } ?? .null
        case .wrapped: return try text(fields(at: range(value))[1]?.last)
        case .strings: return .list(try fields(at: range(value))[1, default: []].map { try text($0) })
        case .intOrString:
            let parts = try fields(at: range(value))
            let isNumber = try number(parts[1]?.last) == 0
            return try isNumber ? .literal(String(number(parts[2]?.last))) : text(parts[3]?.last)
        case nil: return try message(fields(at: range(value)), Schema.messages[type] ?? [:])
        }
    }

    /// A value without a type is a text if it is one printable line, else a message if it can be one.
    private mutating func guess(_ value: WireField.Value) throws -> Node {
        switch value {
        case .varint(let bits), .fixed64(let bits): return .literal(String(Int64(bitPattern: bits)))
        case .fixed32(let bits): return .literal(String(bits))
        case .bytes(let range):
            let isLine = bytes[range].allSatisfy { (0x20..<0x7f).contains($0) }
            if !isLine, let inner = try? fields(at: range) { return try message(inner, [:]) }
            let payload = Array(bytes[range])
            return printable(payload) == nil ? .bytes(payload) : try text(value)
        }
    }

    private mutating func text(_ value: WireField.Value?) throws -> Node {
        let text = Array(bytes[try range(value)])
        try spend(text.count { $0 == UInt8(ascii: "\n") })
        return .text(text)
    }

    /// Nil for a time that is not set.
    private mutating func time(_ value: WireField.Value?) throws -> String? {
        let parts = try fields(at: range(value))
        let (seconds, nanoseconds) = try (number(parts[1]?.last), number(parts[2]?.last))
        guard Self.times.contains(seconds), (0..<1_000_000_000).contains(nanoseconds) else {
            throw Unreadable()
        }
        return parts.isEmpty ? nil : "\(Timestamp(microseconds: seconds * 1_000_000 + nanoseconds / 1000))"
    }

    private func range(_ value: WireField.Value?) throws -> Range<Int> {
        guard case .bytes(let range) = value ?? .bytes(0..<0) else { throw Unreadable() }
        return range
    }

    private func number(_ value: WireField.Value?) throws -> Int64 {
        guard case .varint(let bits) = value ?? .varint(0) else { throw Unreadable() }
        return Int64(bitPattern: bits)
    }
}
