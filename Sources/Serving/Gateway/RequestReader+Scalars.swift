import EtcdAPI
import Wire

/// Bytes and numbers.
extension RequestReader {
    // Bytes.

    /// Appends what the base64 text that begins here stands for.
    mutating func readBytes(_ field: Schema.Field) throws(MalformedJSON) {
        let start = cursor.position
        guard cursor.json[start] == UInt8(ascii: "\"") else { throw invalidValue(field) }
        let mark = output.count
        if let end = Base64.decode(cursor.json, from: start + 1, into: &output) {
            cursor.position = end + 1
            return
        }
        output.removeLast(output.count - mark)
        let text = try cursor.readText()
        if Base64.decodeLeniently(cursor.bytes(of: text), into: &output) { return }
        cursor.position = start
        throw invalidValue(field)
    }

    // Numbers.

    /// The varint of a number, truth value or enumeration; nil for a name that the enumeration does not have.
    mutating func readNumber(_ field: Schema.Field) throws(MalformedJSON) -> UInt64? {
        let start = cursor.position
        if field.kind == .bool {
            switch cursor.json[start] {
            case UInt8(ascii: "t"): cursor.position += 4
            case UInt8(ascii: "f"): cursor.position += 5
            default: throw invalidValue(field)
            }
            return cursor.json[start] == UInt8(ascii: "t") ? 1 : 0
        }
        let value: UInt64?
        if cursor.json[start] == UInt8(ascii: "\"") {
            let text = try cursor.readText()
            let bytes = cursor.bytes(of: text)
            if case .enumeration(let place) = field.kind {
                let number = Schema.enumerations[place].number(of: String(decoding: bytes, as: UTF8.self))
                return number.map { UInt64(bitPattern: Int64($0)) }
            }
            value = DecimalNumber(bytes)?.varint(field.kind)
        } else {
            cursor.position = cursor.endOfWord(start)
            value = DecimalNumber(cursor.json[start..<cursor.position])?.varint(field.kind)
        }
        if let value { return value }
        cursor.position = start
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
