import Wire

/// Writes an entry of a map in the plainest form that keeps its bytes, also through an editor that trims
/// lines or changes their ends. libyaml's emitter would escape emoji, and leave `on` and `0777` bare.
package enum YAMLEntry {
    /// YAML wants `? ` before a longer key.
    private static let simpleKeySizeMax = 1024
    private static let base64Columns = 76
    /// Some reader of YAML takes these for something other than text, in either case.
    private static let reservedWords: Set = ["y", "n", "yes", "no", "on", "off", "true", "false", "null"]

    /// Returns the lines of an entry, without their indentation and their ends.
    package static func lines(key: [UInt8], value: [UInt8]) -> [String] {
        let name = word(key)
        var lines = name.utf8.count < simpleKeySizeMax ? [name + ": "] : ["? " + name, ": "]
        let (head, block) = form(of: value)
        lines[lines.count - 1] += head
        return lines + block.map { $0.isEmpty ? "" : "  " + String(decoding: $0, as: UTF8.self) }
    }

    private static func form(of value: [UInt8]) -> (head: String, block: [ArraySlice<UInt8>]) {
        guard let text = text(value) else {
            let encoded = value.base64
            if encoded.count <= base64Columns { return (word(value), []) }
            let starts = stride(from: 0, to: encoded.count, by: base64Columns)
            return ("!!binary |", starts.map { encoded[$0...].prefix(base64Columns) })
        }
        guard value.contains(0x0a) else { return (word(text), []) }
        let isEnded = value.last == 0x0a
        let lines = value.dropLast(isEnded ? 1 : 0).split(separator: 0x0a, omittingEmptySubsequences: false)
        let endsInSpace = lines.last?.isEmpty == true || lines.contains { ($0.last ?? 0xff) <= 0x20 }
        if value[0] > 0x20, !endsInSpace, !text.unicodeScalars.contains(where: needsEscape) {
            return (isEnded ? "|" : "|-", lines)
        }
        return lines.count == 1 ? (word(text), []) : (#""\"#, quoted(lines, isEnded: isEnded))
    }

    /// The lines of a text in double quotes, one for each. A backslash ends them, so that a reader adds
    /// nothing, and another one keeps it from taking a space for indentation.
    private static func quoted(_ lines: [ArraySlice<UInt8>], isEnded: Bool) -> [ArraySlice<UInt8>] {
        lines.enumerated().map { place, line in
            let end = place < lines.count - 1 ? #"\n\"# : isEnded ? #"\n""# : #"""#
            let text = escaped(String(decoding: line, as: UTF8.self))
            return ArraySlice(((line.first == 0x20 ? "\\" : "") + text + end).utf8)
        }
    }

    /// Returns nil for bytes that are no UTF-8, or have control characters other than tabs and line ends.
    private static func text(_ bytes: [UInt8]) -> String? {
        bytes.contains { $0 < 0x20 && $0 != 0x09 && $0 != 0x0a && $0 != 0x0d }
            ? nil : String(validating: bytes, as: UTF8.self)
    }

    /// Returns the bytes in one line, such as an item of a list.
    package static func word(_ bytes: [UInt8]) -> String {
        text(bytes).map(word) ?? "!!binary " + Base64.text(bytes)
    }

    private static func word(_ text: String) -> String {
        if isPlain(text) { return text }
        if text.unicodeScalars.contains(where: { $0.value < 0x20 || needsEscape($0) }) {
            return "\"\(escaped(text))\""
        }
        var quoted = String.UnicodeScalarView()
        for scalar in text.unicodeScalars {
            if scalar == "'" { quoted.append(scalar) }
            quoted.append(scalar)
        }
        return "'\(String(quoted))'"
    }

    /// The text as it stands between double quotes.
    private static func escaped(_ text: String) -> String {
        var quoted = String.UnicodeScalarView()
        for scalar in text.unicodeScalars {
            switch scalar {
            case "\"", "\\": quoted += ["\\", scalar]
            case "\n": quoted += "\\n".unicodeScalars
            case "\r": quoted += "\\r".unicodeScalars
            case "\t": quoted += "\\t".unicodeScalars
            case _ where needsEscape(scalar): quoted += "\\u\(hexText(scalar.value, width: 4))".unicodeScalars
            default: quoted.append(scalar)
            }
        }
        return String(quoted)
    }

    private static func isPlain(_ text: String) -> Bool {
        func begins(_ byte: UInt8) -> Bool { (0x61...0x7a).contains(byte | 0x20) || byte == 0x2f }
        func follows(_ byte: UInt8) -> Bool {
            // From the plus sign to the colon, and `=`, `@` and `_`.
            begins(byte) || (0x2b...0x3a).contains(byte) || byte == 0x3d || byte == 0x40 || byte == 0x5f
        }
        guard let first = text.utf8.first, begins(first), text.utf8.allSatisfy(follows) else { return false }
        return text.utf8.last != 0x3a && (text.utf8.count > 5 || !reservedWords.contains(text.lowercased()))
    }

    /// YAML forbids these or takes them for line ends, or they turn the direction of what a reviewer sees.
    private static func needsEscape(_ scalar: Unicode.Scalar) -> Bool {
        switch scalar.value {
        case 0x0d, 0x7f...0x9f, 0x2028...0x202e, 0x2066...0x2069, 0xfeff, 0xfffe, 0xffff: true
        default: false
        }
    }
}
