import Wire

/// A decoded value, which can be written as YAML.
enum Node: Equatable, Sendable {
    struct Entry: Equatable, Sendable {
        let name: String
        var value: Node
    }

    /// A number, `true`, `false` or `null`.
    case literal(String)
    case text([UInt8])
    /// Written in base64.
    case bytes([UInt8])
    case list([Node])
    case map([Entry])

    static let null = literal("null")

    var entries: [Entry] { if case .map(let entries) = self { entries } else { [] } }

    var isZero: Bool { [.null, .literal("0"), .literal("false"), .text([]), .bytes([])].contains(self) }

    /// The entry of a map. Setting it changes or removes an entry, and never adds one.
    subscript(name: String) -> Node? {
        get { entries.first { $0.name == name }?.value }
        set {
            let changed = newValue.map { Entry(name: name, value: $0) }
            self = .map(entries.compactMap { $0.name == name ? changed : $0 })
        }
    }
}

extension Node {
    /// Longer bytes get no comment with their text.
    private static let commentedBytesMax = 200
    /// What YAML 1.1 does not read as a text.
    private static let keywords: Set = ["null", "true", "false", "yes", "no", "on", "off", "y", "n"]

    /// The value as YAML. No line has a character that steers a terminal.
    var lines: [String] {
        switch self {
        case .literal(let text): return [text]
        case .text(let bytes): return Self.block(bytes) ?? [Self.word(bytes)]
        case .bytes(let bytes):
            let hasComment = (1...Self.commentedBytesMax).contains(bytes.count) && printable(bytes) != nil
            return [Self.word(bytes.base64) + (hasComment ? "  # \(goQuoted(bytes))" : "")]
        case .list(let items): return items.isEmpty ? ["[]"] : items.flatMap { $0.lines(after: "-") }
        case .map(let entries):
            return entries.isEmpty ? ["{}"] : entries.flatMap { $0.value.lines(named: $0.name) }
        }
    }

    private func lines(named name: String) -> [String] {
        let head = Self.word(Array(name.utf8)) + ":"
        switch self {
        case .list(let items) where !items.isEmpty: return [head] + lines
        case .map(let entries) where !entries.isEmpty: return [head] + lines.map { "  " + $0 }
        default: return lines(after: head)
        }
    }

    private func lines(after head: String) -> [String] {
        lines.enumerated().map { $0 == 0 ? "\(head) \($1)" : "  " + $1 }
    }

    /// A text in one line, with quotes unless YAML surely reads it as that text.
    private static func word(_ bytes: [UInt8]) -> String {
        func isLetter(_ byte: UInt8) -> Bool { (97...122).contains(byte | 0x20) }
        let text = String(decoding: bytes, as: UTF8.self)
        guard let first = bytes.first, isLetter(first) || first == UInt8(ascii: "/"),
            bytes.allSatisfy({ isLetter($0) || "0123456789-_./:=+@".utf8.contains($0) }),
            !text.hasSuffix(":"), !keywords.contains(text.lowercased())
        else { return goQuoted(bytes) }
        return text
    }

    /// A text of several lines as a literal block; nil if that would not keep it.
    private static func block(_ bytes: [UInt8]) -> [String]? {
        let feed = UInt8(ascii: "\n")
        guard bytes.contains(feed), bytes[0] > UInt8(ascii: " "), let text = printable(bytes),
            !text.hasSuffix("\n\n")
        else { return nil }
        let lines = text.split(separator: "\n", omittingEmptySubsequences: false).map(String.init)
        return bytes.last == feed ? ["|"] + lines.dropLast() : ["|-"] + lines
    }
}

/// The text of bytes that are UTF-8 and printable, apart from line feeds and tabs.
func printable(_ bytes: [UInt8]) -> String? {
    let rest = String(decoding: bytes.filter { !"\n\t".utf8.contains($0) }, as: UTF8.self)
    return rest.oneLine == rest ? String(validating: bytes, as: UTF8.self) : nil
}
