/// What an encoder of JSON escapes besides quotes, backslashes and control characters. The encoders whose
/// output etcd shows or stores differ in that.
package struct JSONEscapes: OptionSet, Sendable {
    package let rawValue: UInt8

    package init(rawValue: UInt8) { self.rawValue = rawValue }

    /// `\b` and `\f` stand for what is otherwise `\u0008` and `\u000c`.
    package static let short = Self(rawValue: 1)
    /// `<`, `>` and `&`, which mean something in HTML.
    package static let html = Self(rawValue: 2)
    /// U+2028 and U+2029, which end a line in JavaScript.
    package static let lineSeparators = Self(rawValue: 4)
    /// U+007F.
    package static let delete = Self(rawValue: 8)
    /// What steers a terminal, such as U+009B and U+202E. Logs are read on one.
    package static let terminal = Self(rawValue: 16)

    /// Those of Go's encoding/json.
    package static let encodingJSON: Self = [.short, .html, .lineSeparators]
    /// Those of encoding/json before Go 1.22. What is stored and compared between members has them.
    package static let stored: Self = [.html, .lineSeparators]
    /// Those of the dump programs.
    package static let dump: Self = [.lineSeparators, .delete]
}

extension JSONEscapes {
    /// Appends valid UTF-8 as a string of JSON. With no escapes set, it is a string of zap's log lines.
    func quote(_ text: some Collection<UInt8>, into out: inout [UInt8]) {
        out.append(UInt8(ascii: "\""))
        var (plain, place) = (text.startIndex, text.startIndex)
        while place < text.endIndex {
            let length = escapedLength(text, at: place)
            guard length > 0 else {
                text.formIndex(after: &place)
                continue
            }
            let end = text.index(place, offsetBy: length)
            out += text[plain..<place]
            out += escape(text[place..<end]).utf8
            (plain, place) = (end, end)
        }
        out += text[plain...]
        out.append(UInt8(ascii: "\""))
    }

    /// How many bytes from `place` on are one character that is escaped; 0 if it is not.
    @inline(__always)
    private func escapedLength<Text: Collection<UInt8>>(_ text: Text, at place: Text.Index) -> Int {
        switch text[place] {
        case ..<0x20, UInt8(ascii: "\""), UInt8(ascii: "\\"): return 1
        case UInt8(ascii: "<"), UInt8(ascii: ">"), UInt8(ascii: "&"): return contains(.html) ? 1 : 0
        case 0x7f: return isDisjoint(with: [.delete, .terminal]) ? 0 : 1
        case 0xc2 where contains(.terminal): return scalar(text[place...].prefix(2)).steersTerminal ? 2 : 0
        case 0xe2 where contains(.terminal) && scalar(text[place...].prefix(3)).steersTerminal: return 3
        case 0xe2 where contains(.lineSeparators):
            let rest = text[place...]
            return rest.starts(with: [0xe2, 0x80, 0xa8]) || rest.starts(with: [0xe2, 0x80, 0xa9]) ? 3 : 0
        default: return 0
        }
    }

    private func scalar(_ character: some Collection<UInt8>) -> Unicode.Scalar {
        String(decoding: character, as: UTF8.self).unicodeScalars.first ?? "\u{fffd}"
    }

    private func escape(_ character: some Collection<UInt8>) -> String {
        guard character.count == 1, let byte = character.first else {
            let value = scalar(character).value
            return "\\u" + hexText(value, width: 4)
        }
        switch byte {
        case UInt8(ascii: "\""): return "\\\""
        case UInt8(ascii: "\\"): return "\\\\"
        case UInt8(ascii: "\n"): return "\\n"
        case UInt8(ascii: "\r"): return "\\r"
        case UInt8(ascii: "\t"): return "\\t"
        case 0x08 where contains(.short): return "\\b"
        case 0x0c where contains(.short): return "\\f"
        default: return "\\u00" + hexByte(byte)
        }
    }
}
