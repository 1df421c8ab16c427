import Invariants

/// Why a request's JSON is refused, in the words of Go's libraries, which clients of etcd know.
package struct MalformedJSON: Error, Equatable {
    package let text: String

    package init(text: String) { self.text = text }
}

/// Finds the end of the next JSON value in bytes that come in pieces, and that it is one (RFC 8259).
///
/// Bytes are looked at once. What is wrong inside of texts (UTF-8, surrogates) is for whoever reads them.
/// Texts of errors: Go encoding/json scanner.go.
package struct JSONScanner {
    /// Objects and arrays inside of each other.
    private static let depthMax = 10_000

    private enum State {
        case value, firstElement, firstKey, key, colon, end
        case text, escape, unicode(Int)
        case minus, zero, integer, point, fraction, exponent, exponentSign, exponentDigits
        case literal(StaticString, Int)
    }

    private enum Container { case object, array }

    private var state = State.value
    private var open: [Container] = []
    /// The text that is being read is a key.
    private var isKey = false
    /// A value has begun.
    package private(set) var hasBegun = false

    package init() {}

    /// Reads on from `offset`, which advances; true when the value's last byte was the one before it.
    package mutating func scan(_ bytes: [UInt8], from offset: inout Int) throws(MalformedJSON) -> Bool {
        while offset < bytes.count {
            if case .text = state { skipText(bytes, &offset) }
            guard offset < bytes.count else { return false }
            let isTaken = try take(bytes[offset])
            if isTaken { offset += 1 }
            if case .end = state, open.isEmpty { return true }
        }
        return false
    }

    /// No bytes follow; true when that ends a value (a number), false when there was none.
    package mutating func end() throws(MalformedJSON) -> Bool {
        if !hasBegun { return false }
        switch state {
        case .zero, .integer, .fraction, .exponentDigits: if open.isEmpty { return true }
        default: break
        }
        throw MalformedJSON(text: "unexpected EOF")
    }

    /// Most of a request are texts.
    private func skipText(_ bytes: [UInt8], _ offset: inout Int) {
        while offset < bytes.count {
            let byte = bytes[offset]
            if byte < 0x20 || byte == UInt8(ascii: "\"") || byte == UInt8(ascii: "\\") { return }
            offset += 1
        }
    }

    /// One byte; false when it ended a number and is to be looked at again.
    private mutating func take(_ byte: UInt8) throws(MalformedJSON) -> Bool {
        switch state {
        case .value, .firstElement, .firstKey, .key, .colon, .end:
            if byte == 0x20 || byte >= 0x09 && byte <= 0x0d && byte != 0x0b && byte != 0x0c { return true }
            try takeStructure(byte)
        case .text:
            switch byte {
            case UInt8(ascii: "\""): state = isKey ? .colon : .end
            case UInt8(ascii: "\\"): state = .escape
            case 0x20...: break
            default: throw refusal(byte, "in string literal")
            }
        case .escape:
            switch byte {
            case UInt8(ascii: "u"): state = .unicode(4)
            case _ where "\"\\/bfnrt".utf8.contains(byte): state = .text
            default: throw refusal(byte, "in string escape code")
            }
        case .unicode(let left):
            guard hexDigit(byte) != nil else { throw refusal(byte, "in \\u hexadecimal character escape") }
            state = left == 1 ? .text : .unicode(left - 1)
        case .literal(let text, let place):
            let expected = text.byte(place)
            guard byte == expected else {
                let character = String(UnicodeScalar(expected))
                throw refusal(byte, "in literal \(text) (expecting '\(character)')")
            }
            state = place + 1 == text.utf8CodeUnitCount ? .end : .literal(text, place + 1)
        default: return try takeNumber(byte)
        }
        return true
    }

    private mutating func takeStructure(_ byte: UInt8) throws(MalformedJSON) {
        switch (state, byte) {
        case (.firstElement, UInt8(ascii: "]")), (.firstKey, UInt8(ascii: "}")): close()
        case (.value, _), (.firstElement, _): try beginValue(byte)
        case (.firstKey, UInt8(ascii: "\"")), (.key, UInt8(ascii: "\"")):
            isKey = true
            state = .text
        case (.firstKey, _), (.key, _): throw refusal(byte, "looking for beginning of object key string")
        case (.colon, UInt8(ascii: ":")): state = .value
        case (.colon, _): throw refusal(byte, "after object key")
        default: try takeBehindValue(byte)
        }
    }

    private mutating func takeBehindValue(_ byte: UInt8) throws(MalformedJSON) {
        switch (open.last, byte) {
        case (.object, UInt8(ascii: ",")): state = .key
        case (.object, UInt8(ascii: "}")), (.array, UInt8(ascii: "]")): close()
        case (.object, _): throw refusal(byte, "after object key:value pair")
        case (.array, UInt8(ascii: ",")): state = .value
        case (.array, _): throw refusal(byte, "after array element")
        case (nil, _):
            fatalError("The scanner is behind a value, but no object or array is open around it.")
        }
    }

    private mutating func close() {
        open.removeLast()
        state = .end
    }

    private mutating func beginValue(_ byte: UInt8) throws(MalformedJSON) {
        hasBegun = true
        switch byte {
        case UInt8(ascii: "{"): try begin(.object, .firstKey, byte)
        case UInt8(ascii: "["): try begin(.array, .firstElement, byte)
        case UInt8(ascii: "\""):
            isKey = false
            state = .text
        case UInt8(ascii: "-"): state = .minus
        case UInt8(ascii: "0"): state = .zero
        case UInt8(ascii: "1")...UInt8(ascii: "9"): state = .integer
        case UInt8(ascii: "t"): state = .literal("true", 1)
        case UInt8(ascii: "f"): state = .literal("false", 1)
        case UInt8(ascii: "n"): state = .literal("null", 1)
        default: throw refusal(byte, "looking for beginning of value")
        }
    }

    private mutating func begin(_ container: Container, _ next: State, _ byte: UInt8) throws(MalformedJSON) {
        guard open.count < Self.depthMax else { throw refusal(byte, "exceeded max depth") }
        open.append(container)
        state = next
    }

    /// False when the number ended before this byte.
    private mutating func takeNumber(_ byte: UInt8) throws(MalformedJSON) -> Bool {
        let isDigit = byte >= 0x30 && byte <= 0x39
        switch state {
        case .minus:
            guard isDigit else { throw refusal(byte, "in numeric literal") }
            state = byte == UInt8(ascii: "0") ? .zero : .integer
        case .point:
            guard isDigit else { throw refusal(byte, "after decimal point in numeric literal") }
            state = .fraction
        case .exponent where byte == UInt8(ascii: "+") || byte == UInt8(ascii: "-"): state = .exponentSign
        case .exponent, .exponentSign:
            guard isDigit else { throw refusal(byte, "in exponent of numeric literal") }
            state = .exponentDigits
        case .integer where isDigit, .fraction where isDigit, .exponentDigits where isDigit: break
        case .zero where byte == UInt8(ascii: "."), .integer where byte == UInt8(ascii: "."): state = .point
        case .exponentDigits:
            state = .end
            return false
        default:  // zero, integer, fraction
            guard byte | 0x20 == UInt8(ascii: "e") else {
                state = .end
                return false
            }
            state = .exponent
        }
        return true
    }

    private func refusal(_ byte: UInt8, _ context: String) -> MalformedJSON {
        let character =
            switch byte {
            case UInt8(ascii: "'"): #"'\''"#
            case UInt8(ascii: "\""): #"'"'"#
            default: "'\(goQuoted(String(UnicodeScalar(byte))).dropFirst().dropLast())'"
            }
        return MalformedJSON(text: "invalid character \(character) \(context)")
    }
}

extension StaticString {
    /// One byte of a literal of ASCII.
    fileprivate func byte(_ place: Int) -> UInt8 {
        invariant(place < utf8CodeUnitCount, "A literal is read beyond its last byte.")
        return unsafe utf8Start[place]
    }
}
