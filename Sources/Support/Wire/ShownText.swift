/// Texts that somebody else has chosen, made safe for a line of output or for a command.
extension String {
    /// The text with Go's escapes in place of line breaks and of everything else that is not printable.
    package var oneLine: String {
        unicodeScalars.reduce(into: "") { $0 += isPrintable($1) ? String($1) : goEscaped($1) }
    }

    /// The text with Go's escapes in place of what steers a terminal.
    package var withoutControls: String {
        unicodeScalars.reduce(into: "") { $0 += $1.steersTerminal ? goEscaped($1) : String($1) }
    }

    /// The text with `\n` in place of line feeds, and otherwise as it is, for lists that scripts read.
    package var listItem: String { unicodeScalars.reduce(into: "") { $0 += $1 == "\n" ? "\\n" : String($1) } }

    /// The text as one word of a POSIX shell, whatever is in it.
    package var shellWord: String {
        let isPlain = unicodeScalars.allSatisfy { scalar in
            switch scalar {
            case "a"..."z", "A"..."Z", "0"..."9": true
            default: scalar.isASCII ? "-_./:,@%+=".unicodeScalars.contains(scalar) : isPrintable(scalar)
            }
        }
        if isPlain, !isEmpty { return self }
        // A shell reads bytes. A quote with a combining mark behind it is one `Character`, and still a quote.
        return unicodeScalars.reduce(into: "'") { $0 += $1 == "'" ? #"'\''"# : String($1) } + "'"
    }
}

extension Unicode.Scalar {
    /// Whether a terminal obeys it instead of showing it: a control character other than tab and line feed,
    /// or one that turns the direction of the text behind it.
    package var steersTerminal: Bool {
        switch value {
        case 0x09, 0x0a: false
        case 0..<0x20, 0x7f..<0xa0, 0x202a...0x202e, 0x2066...0x2069: true
        default: false
        }
    }
}
