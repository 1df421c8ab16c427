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

    let json: [UInt8]
    /// Where the value begins: positions in errors count from here.
    private let start: Int
    var position: Int
    var output: [UInt8] = []

    private init(_ json: [UInt8], at start: Int) {
        self.json = json
        self.start = start
        position = start
    }

    /// Reads the value that begins at `start`, blanks before it left aside.
    static func read(
        _ json: [UInt8], at start: Int, as message: Schema.Message
    ) throws(MalformedJSON) -> [UInt8] {
        var start = start
        while isBlank(json[start]) { start += 1 }
        var reader = RequestReader(json, at: start)
        reader.output.reserveCapacity(json.count - start)
        try reader.readMessage(message, depth: 0)
        return reader.output
    }

    // Messages.

    private mutating func readMessage(_ message: Schema.Message, depth: Int) throws(MalformedJSON) {
        guard depth < Self.depthMax else {
            throw MalformedJSON(text: "proto: exceeded max recursion depth")
        }
        guard next() == UInt8(ascii: "{") else { throw unexpectedToken() }
        position += 1
        var seen: UInt64 = 0
        var oneofs: [String] = []
        while next() != UInt8(ascii: "}") {
            let name = position
            let field = try readName(message)
            let value = next()
            guard let field else {
                try skipValue()
                continue
            }
            if seen >> UInt64(field.number) & 1 == 1 {
                throw refusal(at: name, "duplicate field \(rawText(name))")
            }
            seen |= 1 << UInt64(field.number)
            if value == UInt8(ascii: "n") {
                position += 4
            } else if field.isRepeated {
                try readList(field, depth: depth)
            } else {
                if let oneof = field.oneof {
                    if oneofs.contains(oneof) {
                        let group = "\(message.name).\(oneof)"
                        throw refusal(
                            at: name, "error parsing \(rawText(name)), oneof \(group) is already set")
                    }
                    oneofs.append(oneof)
                }
                try readValue(field, isPresent: field.oneof != nil, depth: depth)
            }
        }
        position += 1
    }

    /// Reads a key and its colon; nil for a field that the message does not have.
    private mutating func readName(_ message: Schema.Message) throws(MalformedJSON) -> Schema.Field? {
        let text = try readText()
        while json[position] != UInt8(ascii: ":") { position += 1 }
        position += 1
        switch text {
        case .plain(let range): return message.field(named: json[range])
        case .decoded(let bytes): return message.field(named: bytes[...])
        }
    }

    private mutating func readList(_ field: Schema.Field, depth: Int) throws(MalformedJSON) {
        guard json[position] == UInt8(ascii: "[") else { throw unexpectedToken() }
        position += 1
        if case .enumeration = field.kind {  // the only numbers in a list; they come packed
            try appendWithLength(field, isPresent: false) { reader throws(MalformedJSON) in
                while reader.next() != UInt8(ascii: "]") {
                    if let number = try reader.readNumber(field) { reader.output.appendVarint(number) }
                }
            }
        } else {
            while next() != UInt8(ascii: "]") { try readValue(field, isPresent: true, depth: depth) }
        }
        position += 1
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
            guard json[position] == UInt8(ascii: "\"") else { throw invalidValue(field) }
            let text = try readText()
            appendWithLength(field, isPresent: isPresent) { $0.append(text) }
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

    // Tokens.

    static func isBlank(_ byte: UInt8) -> Bool {
        byte == 0x20 || byte == 0x0a || byte == 0x0d || byte == 0x09
    }

    /// The first byte of the next token; commas say nothing that the syntax has not said.
    private mutating func next() -> UInt8 {
        while Self.isBlank(json[position]) || json[position] == UInt8(ascii: ",") { position += 1 }
        return json[position]
    }

    private mutating func skipValue() throws(MalformedJSON) {
        var depth = 0
        repeat {
            switch next() {
            case UInt8(ascii: "{"), UInt8(ascii: "["):
                depth += 1
                position += 1
            case UInt8(ascii: "}"), UInt8(ascii: "]"):
                depth -= 1
                position += 1
            case UInt8(ascii: "\""): _ = try readText()
            case UInt8(ascii: ":"): position += 1
            default: position = endOfWord(position)
            }
        } while depth > 0
    }

    /// The end of a number or literal.
    func endOfWord(_ start: Int) -> Int {
        var end = start
        while end < json.count {
            switch json[end] {
            case UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "a")...UInt8(ascii: "z"),
                UInt8(ascii: "E"), UInt8(ascii: "+"), UInt8(ascii: "-"), UInt8(ascii: "."):
                end += 1
            default: return end
            }
        }
        return end
    }

    // Errors.

    func refusal(at place: Int, _ text: String) -> MalformedJSON {
        MalformedJSON(text: "proto: \(position(of: place)): \(text)")
    }

    func syntaxError(_ text: String) -> MalformedJSON {
        MalformedJSON(text: "proto: syntax error \(position(of: position)): \(text)")
    }

    private func unexpectedToken() -> MalformedJSON { syntaxError("unexpected token \(rawText(position))") }

    func invalidValue(_ field: Schema.Field) -> MalformedJSON {
        let kind =
            switch field.kind {
            case .enumeration: "enum"
            default: "\(field.kind)"
            }
        let name = String(decoding: field.camelName, as: UTF8.self)
        return refusal(at: position, "invalid value for \(kind) field \(name): \(rawText(position))")
    }

    private func position(of place: Int) -> String {
        let before = json[start..<place]
        let line = before.count { $0 == UInt8(ascii: "\n") } + 1
        let lineStart = before.lastIndex(of: UInt8(ascii: "\n")).map { $0 + 1 } ?? start
        return "(line \(line):\(place - lineStart + 1))"
    }

    /// A token as it was sent; of a long one its beginning.
    private func rawText(_ place: Int) -> String {
        var end = place + 1
        if json[place] == UInt8(ascii: "\"") {
            while end < json.count, json[end] != UInt8(ascii: "\"") {
                end += json[end] == UInt8(ascii: "\\") ? 2 : 1
            }
            end += 1
        } else {
            end = max(end, endOfWord(place))
        }
        let shown = json[place..<min(end, json.count, place + 200)]
        return String(decoding: shown, as: UTF8.self) + (end - place > 200 ? "…" : "")
    }
}
