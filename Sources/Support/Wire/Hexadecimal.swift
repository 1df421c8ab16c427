/// A number in lower-case hexadecimal, with zeros before it up to `width` digits. A negative one, such as the
/// id of a lease, is shown by its 64 bits.
package func hexText(_ number: some BinaryInteger, width: Int = 1) -> String {
    zeroPadded(String(UInt64(truncatingIfNeeded: number), radix: 16), to: width)
}

/// Bytes in lower-case hexadecimal, with two digits for each.
package func hexText(_ bytes: some Sequence<UInt8>) -> String { bytes.reduce(into: "") { $0 += hexByte($1) } }

/// A byte as two lower-case hexadecimal digits.
package func hexByte(_ byte: UInt8) -> String {
    String(decoding: [hexLetter(byte >> 4), hexLetter(byte & 15)], as: UTF8.self)
}

private func hexLetter(_ digit: UInt8) -> UInt8 { digit + (digit < 10 ? 0x30 : 0x57) }

extension OutputSpan<UInt8> {
    /// Appends a byte as `\xNN`.
    @_lifetime(self: copy self)
    @inline(__always) mutating func appendHexEscape(_ byte: UInt8) {
        append(UInt8(ascii: "\\"))
        append(UInt8(ascii: "x"))
        append(hexLetter(byte >> 4))
        append(hexLetter(byte & 15))
    }
}

extension [UInt8] {
    /// Appends each byte as `\xNN`.
    package mutating func appendHexEscapes(_ bytes: [UInt8]) {
        append(addingCapacity: 4 * bytes.count) { for byte in bytes { $0.appendHexEscape(byte) } }
    }
}

/// The digits with zeros before them, up to `width` characters.
package func zeroPadded(_ digits: String, to width: Int) -> String {
    String(repeating: "0", count: max(0, width - digits.utf8.count)) + digits
}

/// The value of a hexadecimal digit in either case, or nil for any other byte.
@inlinable package func hexDigit(_ byte: UInt8) -> UInt8? {
    switch byte {
    case UInt8(ascii: "0")...UInt8(ascii: "9"): byte - UInt8(ascii: "0")
    case UInt8(ascii: "a")...UInt8(ascii: "f"): byte - UInt8(ascii: "a") + 10
    case UInt8(ascii: "A")...UInt8(ascii: "F"): byte - UInt8(ascii: "A") + 10
    default: nil
    }
}

/// The value of up to 16 hexadecimal digits. It is nil unless all of them are in lower case.
package func lowerHexNumber(_ digits: ArraySlice<UInt8>) -> UInt64? {
    var number: UInt64 = 0
    for byte in digits {
        guard let digit = hexDigit(byte), digit < 10 || byte >= UInt8(ascii: "a") else { return nil }
        number = number << 4 | UInt64(digit)
    }
    return number
}

/// The bytes of a text with escapes such as `%20`, or nil if a `%` begins none.
package func percentDecoded(_ text: some Sequence<UInt8>) -> [UInt8]? {
    var rest = text.makeIterator()
    var bytes: [UInt8] = []
    while var byte = rest.next() {
        if byte == UInt8(ascii: "%") {
            guard let high = rest.next().flatMap(hexDigit), let low = rest.next().flatMap(hexDigit) else {
                return nil
            }
            byte = high << 4 | low
        }
        bytes.append(byte)
    }
    return bytes
}
