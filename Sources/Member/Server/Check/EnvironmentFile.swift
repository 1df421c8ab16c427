/// The variables that systemd takes from a file of `EnvironmentFile=`, and the places where it reads
/// something else than the author meant. Source: systemd.exec(5), and systemd's src/basic/env-file.c.
struct EnvironmentFile {
    private(set) var variables: [String: String] = [:]
    /// Each begins with its line, and ends with a remedy.
    private(set) var mistakes: [String] = []

    private let text: [Unicode.Scalar]
    private var rest: ArraySlice<Unicode.Scalar>
    /// Where the current assignment or comment begins.
    private var start = 0

    init(_ bytes: [UInt8]) {
        text = Array(String(decoding: bytes, as: UTF8.self).unicodeScalars)
        rest = text[...]
        if let zero = text.firstIndex(of: "\0") {
            start = zero
            note("systemd cannot read a file with zero bytes, such as UTF-16. Save it as UTF-8")
            return
        }
        while let next = rest.firstIndex(where: { !$0.isBlank && !$0.endsLine }) {
            (start, rest) = (next, text[next...])
            if text[next] == "#" || text[next] == ";" { skipComment() } else { readAssignment() }
        }
    }

    private mutating func skipComment() {
        guard take(while: { !$0.endsLine }).hasSuffix("\\"), rest.first == "\n",
            rest.dropFirst().drop(while: \.isBlank).first?.isOfName == true
        else { return }
        note("the \\ at the end of this comment hides the next line from systemd before 254. Remove it")
    }

    private mutating func readAssignment() {
        let words = take { $0 != "=" && !$0.endsLine }.split { $0 == " " || $0 == "\t" }
        let name = words.joined(separator: " ")
        let value = rest.popFirst() == "=" ? readValue(of: name) : nil
        if let value, name.unicodeScalars.allSatisfy(\.isOfName), name.first?.isNumber == false {
            variables[name] = value
            if value.contains("\u{fffd}") {
                note("systemd refuses the whole file for \(name). Save it as UTF-8")
            }
        } else if name.contains("ETCD_") || value != nil, !name.contains("#") {
            note(
                text[start] == "\u{feff}"
                    ? "systemd ignores this line for its byte order mark. Save the file without one"
                    : "systemd ignores this line. Write NAME=value, without `export` or special spaces")
        }
    }

    /// Quotes count only at the beginning of a value, and right after other quotes.
    private mutating func readValue(of name: String) -> String {
        var value = ""
        while true {
            rest = rest.drop(while: \.isBlank)
            guard let quote = rest.first, quote == "\"" || quote == "'" else { break }
            rest.removeFirst()
            let quoted = readQuoted(until: quote)
            let closesLine = rest.popFirst() == quote && rest.drop(while: \.isBlank).first?.endsLine != false
            // A list may span lines. A quote that was left open runs on into the next setting, or to the end.
            if quoted.contains(where: \.isNewline), !closesLine || quoted.contains("ETCD_") {
                note("\(name) lacks its closing quote, so systemd reads on into the next lines. Add it")
            }
            value += quoted
        }
        return value + readUnquoted()
    }

    private mutating func readQuoted(until quote: Unicode.Scalar) -> String {
        var value = ""
        while let next = rest.first, next != quote {
            rest.removeFirst()
            guard next == "\\", quote == "\"" else {
                value += String(next)
                continue
            }
            guard let escaped = rest.popFirst(), escaped != "\n" else { continue }
            value += "\"\\`$".unicodeScalars.contains(escaped) ? "\(escaped)" : "\\\(escaped)"
        }
        return value
    }

    /// Reads the rest of the line, without the blanks at its end.
    private mutating func readUnquoted() -> String {
        var value = ""
        while case let blanks = take(while: \.isBlank), let next = rest.popFirst(), !next.endsLine {
            value += blanks
            if let meant = next == "\\" ? rest.popFirst() : next, !meant.endsLine { value += String(meant) }
        }
        return value
    }

    private mutating func take(while belongs: (Unicode.Scalar) -> Bool) -> String {
        let taken = rest.prefix(while: belongs)
        rest.removeFirst(taken.count)
        return String(String.UnicodeScalarView(taken))
    }

    private mutating func note(_ mistake: String) {
        let line = text[..<start].count { $0 == "\n" } + 1
        mistakes.append("line \(line): \(mistake)")
    }
}

extension Unicode.Scalar {
    fileprivate var isBlank: Bool { self == " " || self == "\t" }
    fileprivate var endsLine: Bool { self == "\n" || self == "\r" }
    fileprivate var isOfName: Bool { isASCII && properties.isIDContinue }
}
