/// Bytes in double quotes as Go's `%q` has them (strconv.Quote): UTF-8 kept where it is printable, otherwise
/// `\xNN`, `\uNNNN` and `\UNNNNNNNN`, with Go's short escapes.
@inlinable package func goQuoted(_ bytes: some Collection<UInt8>) -> String {
    var quoted: [UInt8] = []
    quoted.appendGoQuoted(Array(bytes))
    return String(decoding: quoted, as: UTF8.self)
}

extension [UInt8] {
    /// Appends what `goQuoted` gives.
    @usableFromInline package mutating func appendGoQuoted(_ bytes: [UInt8]) {
        // No byte becomes more than four: a character of two bytes takes six, and one of four takes ten.
        append(addingCapacity: 4 * bytes.count + 2) { output in
            output.append(UInt8(ascii: "\""))
            var position = 0
            while position < bytes.count {
                let byte = bytes[position]
                let scalar = byte < 0xc2 ? nil : bytes.scalar(at: position)
                position += scalar?.utf8.count ?? 1
                if let scalar {
                    for byte in goEscaped(scalar).utf8 { output.append(byte) }
                } else if let letter = goEscapeLetter(byte) {
                    output.append(UInt8(ascii: "\\"))
                    output.append(letter)
                } else if (0x20..<0x7f).contains(byte) {
                    output.append(byte)
                } else {
                    output.appendHexEscape(byte)
                }
            }
            output.append(UInt8(ascii: "\""))
        }
    }

    /// The character of several bytes that begins at `position`; nil if they are no UTF-8.
    private func scalar(at position: Int) -> Unicode.Scalar? {
        var (decoder, rest) = (UTF8(), self[position...].makeIterator())
        if case .scalarValue(let scalar) = decoder.decode(&rest) { return scalar }
        return nil
    }
}

/// The same of a text.
package func goQuoted(_ text: String) -> String { goQuoted(text.utf8) }

/// Values in brackets as Go's `%v` has a slice of them: `[1 2 3]`.
package func goList(_ values: some Sequence<some CustomStringConvertible>) -> String {
    "[" + values.map(\.description).joined(separator: " ") + "]"
}

/// What follows the backslash in a short escape.
private func goEscapeLetter(_ byte: UInt8) -> UInt8? {
    switch byte {
    case UInt8(ascii: "\""), UInt8(ascii: "\\"): byte
    case 7...13: escapeLetters[Int(byte) - 7]
    default: nil
    }
}

private let escapeLetters = Array("abtnvfr".utf8)

func goEscaped(_ scalar: Unicode.Scalar) -> String {
    if scalar.isASCII { return String(goQuoted([UInt8(scalar.value)]).dropFirst().dropLast()) }
    return isPrintable(scalar) ? String(scalar) : unicodeEscape(scalar)
}

func isPrintable(_ scalar: Unicode.Scalar) -> Bool {
    switch scalar.properties.generalCategory {
    case .control, .format, .surrogate, .privateUse, .unassigned, .lineSeparator, .paragraphSeparator: false
    case .spaceSeparator: scalar == " "
    default: true
    }
}

/// `\uNNNN`, or `\UNNNNNNNN` beyond the basic plane.
private func unicodeEscape(_ scalar: Unicode.Scalar) -> String {
    scalar.value > 0xffff ? "\\U" + hexText(scalar.value, width: 8) : "\\u" + hexText(scalar.value, width: 4)
}
