import EtcdAPI
import Wire

/// Turns one JSON value, whose syntax `JSONScanner` has checked, into the protobuf message it stands for,
/// without objects in between.
///
/// What is taken, refused and ignored, and the texts, are those of Go's protojson with DiscardUnknown: fields
/// by either name, numbers as texts too, both alphabets of base64, null as absent, unknown fields and names
/// of enumerations ignored; a field or a oneof given twice is refused.
struct RequestReader {
    /// Messages inside of each other; a nested transaction is two. This fits the 128 levels that the default
    /// of --max-txn-ops allows.
    static let depthMax = 260

    var cursor: JSONCursor
    var output: [UInt8] = []

    /// Reads the value that begins at `start`, blanks before it left aside.
    static func read(
        _ json: [UInt8], at start: Int, as message: Schema.Message
    ) throws(MalformedJSON) -> [UInt8] {
        var reader = RequestReader(cursor: JSONCursor(json, at: start))
        reader.output.reserveCapacity(json.count - start)
        try reader.readMessage(message, depth: 0)
        return reader.output
    }

    // Messages.

    private mutating func readMessage(_ message: Schema.Message, depth: Int) throws(MalformedJSON) {
        guard depth < Self.depthMax else {
            throw MalformedJSON(text: "proto: exceeded max recursion depth")
        }
        guard cursor.next() == UInt8(ascii: "{") else { throw cursor.unexpectedToken() }
        cursor.position += 1
        var seen: UInt64 = 0
        var oneofs: [String] = []
        while cursor.next() != UInt8(ascii: "}") {
            let name = cursor.position
            let text = try cursor.readName()
            let field = message.field(named: cursor.bytes(of: text))
            let value = cursor.next()
            guard let field else {
                try cursor.skipValue()
                continue
            }
            // The bit of field 64 is bit 0.
            if seen &>> UInt64(field.number) & 1 == 1 {
                throw cursor.refusal(at: name, "duplicate field \(cursor.rawText(name))")
            }
            seen |= 1 &<< UInt64(field.number)
            if value == UInt8(ascii: "n") {
                cursor.position += 4
            } else if field.isRepeated {
                try readList(field, depth: depth)
            } else {
                if let oneof = field.oneof {
                    if oneofs.contains(oneof) {
                        let group = "\(message.name).\(oneof)"
                        throw cursor.refusal(
                            at: name, "error parsing \(cursor.rawText(name)), oneof \(group) is already set")
                    }
                    oneofs.append(oneof)
                }
                try readValue(field, isPresent: field.oneof != nil, depth: depth)
            }
        }
        cursor.position += 1
    }

    private mutating func readList(_ field: Schema.Field, depth: Int) throws(MalformedJSON) {
        guard cursor.json[cursor.position] == UInt8(ascii: "[") else { throw cursor.unexpectedToken() }
        cursor.position += 1
        if case .enumeration = field.kind {  // the only numbers in a list; they come packed
            try appendWithLength(field, isPresent: false) { reader throws(MalformedJSON) in
                while reader.cursor.next() != UInt8(ascii: "]") {
                    if let number = try reader.readNumber(field) { reader.output.appendVarint(number) }
                }
            }
        } else {
            while cursor.next() != UInt8(ascii: "]") { try readValue(field, isPresent: true, depth: depth) }
        }
        cursor.position += 1
    }

    /// `isPresent`: written even when it is zero.
    private mutating func readValue(
        _ field: Schema.Field, isPresent: Bool, depth: Int
    ) throws(MalformedJSON) {
        switch field.kind {
        case .message(let place):
            try appendWithLength(field) { reader throws(MalformedJSON) in
                try reader.readMessage(Schema.messages[place], depth: depth + 1)
            }
        case .bytes:
            try appendWithLength(field, isPresent: isPresent) { reader throws(MalformedJSON) in
                try reader.readBytes(field)
            }
        case .string:
            guard cursor.json[cursor.position] == UInt8(ascii: "\"") else { throw invalidValue(field) }
            let text = try cursor.readText()
            appendWithLength(field, isPresent: isPresent) { $0.output += $0.cursor.bytes(of: text) }
        case .double: throw invalidValue(field)
        case .int32, .int64, .uint32, .uint64, .bool, .enumeration:
            guard let number = try readNumber(field) else { return }
            if isPresent || number != 0 { output.appendField(field.number, always: number) }
        }
    }

    /// Appends what `write` appends behind its length, whose place is made afterwards; nothing when that is
    /// empty and need not be there.
    private mutating func appendWithLength<Failure: Error>(
        _ field: Schema.Field, isPresent: Bool = true,
        _ write: (inout RequestReader) throws(Failure) -> Void
    ) throws(Failure) {
        let mark = output.count
        output.appendBytesTag(field.number)
        let start = output.count + 1
        output.append(0)
        try write(&self)
        let size = output.count - start
        if size == 0, !isPresent { return output.removeLast(output.count - mark) }
        if size < 0x80 {
            output[start - 1] = UInt8(size)
        } else {
            var length: [UInt8] = []
            length.appendVarint(UInt64(size))
            output[start - 1] = length[0]
            output.insert(contentsOf: length[1...], at: start)
        }
    }

    func invalidValue(_ field: Schema.Field) -> MalformedJSON {
        let kind =
            switch field.kind {
            case .enumeration: "enum"
            default: "\(field.kind)"
            }
        let name = String(decoding: field.camelName, as: UTF8.self)
        return cursor.refusal(
            at: cursor.position, "invalid value for \(kind) field \(name): \(cursor.rawText(cursor.position))"
        )
    }
}
