/// A place in a JSON value whose syntax `JSONScanner` has checked. Reading bytes that were not checked traps.
///
/// The texts of its errors are those of Go's protojson.
package struct JSONCursor {
    /// What stands between two quotes.
    package enum Text {
        /// As it lies in the request.
        case plain(Range<Int>)
        /// It had escapes.
        case decoded([UInt8])
    }

    package let json: [UInt8]
    /// Where the value begins: positions in errors count from here.
    private let start: Int
    package var position: Int

    /// Stands at the first token from `offset` on.
    package init(_ json: [UInt8], at offset: Int) {
        self.json = json
        position = offset
        while Self.isBlank(json[position]) { position += 1 }
        start = position
    }

    // Tokens.

    package static func isBlank(_ byte: UInt8) -> Bool {
        byte == 0x20 || byte == 0x0a || byte == 0x0d || byte == 0x09
    }

    /// The first byte of the next token; commas say nothing that the syntax has not said.
    package mutating func next() -> UInt8 {
        while Self.isBlank(json[position]) || json[position] == UInt8(ascii: ",") { position += 1 }
        return json[position]
    }

    package mutating func skipValue() throws(MalformedJSON) {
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
    package func endOfWord(_ start: Int) -> Int {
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

    // Texts.

    /// Reads the name of an object's member, and the colon behind it.
    package mutating func readName() throws(MalformedJSON) -> Text {
        let text = try readText()
        while json[position] != UInt8(ascii: ":") { position += 1 }
        position += 1
        return text
    }

    package func bytes(of text: Text) -> ArraySlice<UInt8> {
        switch text {
        case .plain(let range): json[range]
        case .decoded(let bytes): bytes[...]
        }
    }

    /// Reads the text that begins here. Its syntax is known to be right; its UTF-8 and surrogates are not.
    package mutating func readText() throws(MalformedJSON) -> Text {
        let start = position + 1
        var end = start
        var bits: UInt8 = 0
        while json[end] != UInt8(ascii: "\""), json[end] != UInt8(ascii: "\\") {
            bits |= json[end]
            end += 1
        }
        if json[end] == UInt8(ascii: "\\") { return .decoded(try decodeText(start)) }
        if bits >= 0x80, String(validating: json[start..<end], as: UTF8.self) == nil {
            throw syntaxError("invalid UTF-8 in string")
        }
        position = end + 1
        return .plain(start..<end)
    }

    private mutating func decodeText(_ start: Int) throws(MalformedJSON) -> [UInt8] {
        var text: [UInt8] = []
        var place = start
        while json[place] != UInt8(ascii: "\"") {
            guard json[place] == UInt8(ascii: "\\") else {
                text.append(json[place])
                place += 1
                continue
            }
            let code = json[place + 1]
            if code == UInt8(ascii: "u") {
                text += try decodeScalar(&place).utf8
            } else {
                text.append(Self.control(code))
                place += 2
            }
        }
        guard String(validating: text, as: UTF8.self) != nil else {
            throw syntaxError("invalid UTF-8 in string")
        }
        position = place + 1
        return text
    }

    private static func control(_ code: UInt8) -> UInt8 {
        switch code {
        case UInt8(ascii: "b"): 0x08
        case UInt8(ascii: "f"): 0x0c
        case UInt8(ascii: "n"): 0x0a
        case UInt8(ascii: "r"): 0x0d
        case UInt8(ascii: "t"): 0x09
        default: code
        }
    }

    /// `\uXXXX`, or two of them that are one scalar.
    private func decodeScalar(_ place: inout Int) throws(MalformedJSON) -> String {
        let first = hexadecimal(place + 2)
        place += 6
        if let scalar = UnicodeScalar(first) { return String(scalar) }
        guard place + 6 <= json.count else { throw MalformedJSON(text: "proto: unexpected EOF") }
        if json[place] == UInt8(ascii: "\\"), json[place + 1] == UInt8(ascii: "u"), first < 0xdc00 {
            let second = hexadecimal(place + 2)
            if second >= 0xdc00, second < 0xe000,
                let scalar = UnicodeScalar(0x10000 + (first - 0xd800) << 10 + (second - 0xdc00))
            {
                place += 6
                return String(scalar)
            }
        }
        throw syntaxError("invalid escape code \(goQuoted(json[place..<place + 6])) in string")
    }

    private func hexadecimal(_ place: Int) -> UInt32 {
        json[place..<place + 4].reduce(0) { $0 << 4 | UInt32(hexDigit($1) ?? 0) }
    }

    // Errors.

    package func refusal(at place: Int, _ text: String) -> MalformedJSON {
        MalformedJSON(text: "proto: \(position(of: place)): \(text)")
    }

    private func syntaxError(_ text: String) -> MalformedJSON {
        MalformedJSON(text: "proto: syntax error \(position(of: position)): \(text)")
    }

    package func unexpectedToken() -> MalformedJSON { syntaxError("unexpected token \(rawText(position))") }

    private func position(of place: Int) -> String {
        let before = json[start..<place]
        let line = before.count { $0 == UInt8(ascii: "\n") } + 1
        let lineStart = before.lastIndex(of: UInt8(ascii: "\n")).map { $0 + 1 } ?? start
        return "(line \(line):\(place - lineStart + 1))"
    }

    /// A token as it was sent; of a long one its beginning.
    package func rawText(_ place: Int) -> String {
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
