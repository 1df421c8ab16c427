import Wire

/// Texts, bytes and numbers.
extension RequestReader {
    /// What stands between two quotes.
    enum Text {
        /// As it lies in the request.
        case plain(Range<Int>)
        /// It had escapes.
        case decoded([UInt8])
    }

    mutating func append(_ text: Text) {
        switch text {
        case .plain(let range): output += json[range]
        case .decoded(let bytes): output += bytes
        }
    }

    /// Reads the text that begins here. Its syntax is known to be right; its UTF-8 and surrogates are not.
    mutating func readText() throws(MalformedJSON) -> Text {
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
        json[place..<place + 4].reduce(0) { value, byte in
            value << 4 | UInt32(byte < 0x40 ? byte - 0x30 : (byte | 0x20) - 0x57)
        }
    }

    // Bytes.

    /// Appends what the base64 text that begins here stands for.
    mutating func readBytes(_ field: Schema.Field) throws(MalformedJSON) {
        let start = position
        guard json[start] == UInt8(ascii: "\"") else { throw invalidValue(field) }
        let mark = output.count
        if let end = Base64.decode(json, from: start + 1, into: &output) {
            position = end + 1
            return
        }
        output.removeLast(output.count - mark)
        let text = try readText()
        let isDecoded: Bool
        switch text {
        case .plain(let range): isDecoded = Base64.decodeLeniently(json[range], into: &output)
        case .decoded(let bytes): isDecoded = Base64.decodeLeniently(bytes[...], into: &output)
        }
        if isDecoded { return }
        position = start
        throw invalidValue(field)
    }

    // Numbers.

    /// The varint of a number, truth value or enumeration; nil for a name that the enumeration does not have.
    mutating func readNumber(_ field: Schema.Field) throws(MalformedJSON) -> UInt64? {
        let start = position
        if field.kind == .bool {
            switch json[start] {
            case UInt8(ascii: "t"): position += 4
            case UInt8(ascii: "f"): position += 5
            default: throw invalidValue(field)
            }
            return json[start] == UInt8(ascii: "t") ? 1 : 0
        }
        let value: UInt64?
        if json[start] == UInt8(ascii: "\"") {
            let text = try readText()
            let bytes: ArraySlice<UInt8> =
                switch text {
                case .plain(let range): json[range]
                case .decoded(let bytes): bytes[...]
                }
            if case .enumeration(let place) = field.kind {
                let number = Schema.enumerations[place].number(of: String(decoding: bytes, as: UTF8.self))
                return number.map { UInt64(bitPattern: Int64($0)) }
            }
            value = DecimalNumber(bytes)?.varint(field.kind)
        } else {
            position = endOfWord(start)
            value = DecimalNumber(json[start..<position])?.varint(field.kind)
        }
        if let value { return value }
        position = start
        throw invalidValue(field)
    }
}

/// A whole number as JSON may write it: `12`, `-3`, `1e3`, `2.50e1`.
struct DecimalNumber {
    let isNegative: Bool
    let magnitude: UInt64

    /// Nil for what is no number, no whole one or beyond 64 bits.
    init?(_ text: ArraySlice<UInt8>) {
        var rest = text
        isNegative = rest.first == UInt8(ascii: "-")
        if isNegative { rest = rest.dropFirst() }
        let whole = rest.prefix(while: Self.isDigit)
        rest = rest.dropFirst(whole.count)
        guard !whole.isEmpty, whole.count == 1 || whole.first != UInt8(ascii: "0") else { return nil }
        if rest.isEmpty {
            guard let value = Self.value(whole) else { return nil }
            magnitude = value
            return
        }
        var digits = Array(whole)
        var power = 0
        if rest.first == UInt8(ascii: ".") {
            let fraction = rest.dropFirst().prefix(while: Self.isDigit)
            guard !fraction.isEmpty else { return nil }
            rest = rest.dropFirst(fraction.count + 1)
            digits += fraction
            power = -fraction.count
        }
        if let letter = rest.first {
            guard letter | 0x20 == UInt8(ascii: "e"), let exponent = Self.exponent(rest.dropFirst()) else {
                return nil
            }
            power += exponent
        }
        while power < 0, digits.last == UInt8(ascii: "0") {
            digits.removeLast()
            power += 1
        }
        if digits.allSatisfy({ $0 == UInt8(ascii: "0") }) { (digits, power) = ([UInt8(ascii: "0")], 0) }
        guard power >= 0, power <= 20 else { return nil }
        digits += [UInt8](repeating: UInt8(ascii: "0"), count: power)
        guard let value = Self.value(digits[...]) else { return nil }
        magnitude = value
    }

    private static func isDigit(_ byte: UInt8) -> Bool { byte >= 0x30 && byte <= 0x39 }

    private static func value(_ digits: ArraySlice<UInt8>) -> UInt64? {
        var value: UInt64 = 0
        for digit in digits {
            let (tens, isOver) = value.multipliedReportingOverflow(by: 10)
            let (sum, isStillOver) = tens.addingReportingOverflow(UInt64(digit - 0x30))
            if isOver || isStillOver { return nil }
            value = sum
        }
        return value
    }

    /// Within what matters: no number that fits has a larger one.
    private static func exponent(_ text: ArraySlice<UInt8>) -> Int? {
        let isNegative = text.first == UInt8(ascii: "-")
        let digits = isNegative || text.first == UInt8(ascii: "+") ? text.dropFirst() : text
        guard !digits.isEmpty, digits.allSatisfy(isDigit) else { return nil }
        let size = value(digits).flatMap { Int(exactly: $0) } ?? 1_000_000_000
        return isNegative ? -min(size, 1_000_000_000) : min(size, 1_000_000_000)
    }

    /// As protobuf writes it, if it is in the field's range.
    func varint(_ kind: Schema.Field.Kind) -> UInt64? {
        switch kind {
        case .uint32: isNegative || magnitude > UInt64(UInt32.max) ? nil : magnitude
        case .uint64: isNegative ? nil : magnitude
        case .int32, .enumeration: signed(magnitudeMax: 1 << 31)
        default: signed(magnitudeMax: 1 << 63)
        }
    }

    private func signed(magnitudeMax: UInt64) -> UInt64? {
        if isNegative { return magnitude <= magnitudeMax ? 0 &- magnitude : nil }
        return magnitude < magnitudeMax ? magnitude : nil
    }
}
