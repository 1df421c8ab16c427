import Wire

/// Why a value was not taken, in the words Go's parsers use for it.
package struct ValueError: Error, Equatable {
    package let text: String
    package init(_ text: String) { self.text = text }

    package static let syntax = ValueError("parse error")
    package static let range = ValueError("value out of range")
}

/// Go's reading of numbers, booleans, durations and its quoting of strings: scripts written for etcd
/// depend on `0x10`, `1h30m` and `T`. Source: the documentation of Go's strconv, time and flag.
package enum GoValue {
    /// `1 t T TRUE true True` and `0 f F FALSE false False`; anything else is nil.
    package static func boolean(_ text: String) -> Bool? {
        switch text {
        case "1", "t", "T", "TRUE", "true", "True": true
        case "0", "f", "F", "FALSE", "false", "False": false
        default: nil
        }
    }

    /// An unsigned literal: decimal, `0x`, `0o`, `0b`, or a leading `0` for octal; `_` only between
    /// digits or after the prefix, as in Go source.
    package static func unsigned<T: FixedWidthInteger>(_ text: String, as: T.Type) throws(ValueError) -> T {
        let (digits, radix) = try base(of: text)
        var value: T = 0
        var isTooLarge = false
        for byte in digits {
            guard let digit = hexDigit(byte), digit < radix else { throw .syntax }
            let (scaled, over) = value.multipliedReportingOverflow(by: T(radix))
            let (sum, carry) = scaled.addingReportingOverflow(T(digit))
            value = sum
            isTooLarge = isTooLarge || over || carry
        }
        if isTooLarge { throw .range }
        return value
    }

    /// A signed literal: an optional `+` or `-` before an unsigned one.
    package static func signed(_ text: String) throws(ValueError) -> Int {
        let isNegative = text.utf8.first == UInt8(ascii: "-")
        let isSigned = isNegative || text.utf8.first == UInt8(ascii: "+")
        let magnitude = try unsigned(isSigned ? String(text.dropFirst()) : text, as: UInt.self)
        if isNegative {
            guard magnitude <= UInt(Int.max) + 1 else { throw .range }
            return Int(truncatingIfNeeded: 0 &- magnitude)
        }
        guard let value = Int(exactly: magnitude) else { throw .range }
        return value
    }

    /// Splits the base prefix off and checks the underscores.
    private static func base(of text: String) throws(ValueError) -> (digits: [UInt8], radix: Int) {
        var digits = Array(text.utf8)
        var radix = 10
        if digits.count > 1, digits[0] == UInt8(ascii: "0") {
            let prefix: Int
            switch digits[1] | 0x20 {
            case UInt8(ascii: "x"): (radix, prefix) = (16, 2)
            case UInt8(ascii: "o"): (radix, prefix) = (8, 2)
            case UInt8(ascii: "b"): (radix, prefix) = (2, 2)
            default: (radix, prefix) = (8, 1)
            }
            digits.removeFirst(prefix)
        } else if digits.first == UInt8(ascii: "_") {
            throw .syntax
        }
        digits = try withoutUnderscores(digits)
        if digits.isEmpty { throw .syntax }
        return (digits, radix)
    }

    /// Drops underscores; each must stand before a digit (one directly after the prefix is allowed).
    private static func withoutUnderscores(_ digits: [UInt8]) throws(ValueError) -> [UInt8] {
        let underscore = UInt8(ascii: "_")
        let isDoubled = zip(digits, digits.dropFirst()).contains { $0 == underscore && $1 == underscore }
        if digits.last == underscore || isDoubled { throw .syntax }
        return digits.filter { $0 != underscore }
    }

    /// Comma-separated words without the spaces around them; each once, in order.
    package static func words(_ text: String) -> [String] {
        var words: [String] = []
        for part in text.split(separator: ",") {
            let word = trimmed(String(part))
            if !word.isEmpty && !words.contains(word) { words.append(word) }
        }
        return words
    }

    /// The items of one use of a list flag such as `--endpoints`: separated by commas or line ends, each
    /// without the spaces and the double quotes around it. pflag reads such a value as a line of CSV.
    package static func list(_ text: String) -> [String] {
        text.split { $0 == "," || $0.isNewline }.map { trimmed(String($0)) }.map { item in
            item.count > 1 && item.hasPrefix("\"") && item.hasSuffix("\"")
                ? trimmed(String(item.dropFirst().dropLast())) : item
        }.filter { !$0.isEmpty }
    }

    /// Without white space at both sides, that of Unicode included.
    package static func trimmed(_ text: String) -> String {
        var scalars = Substring(text).unicodeScalars
        while scalars.first?.properties.isWhitespace == true { scalars.removeFirst() }
        while scalars.last?.properties.isWhitespace == true { scalars.removeLast() }
        return String(Substring(scalars))
    }
}
