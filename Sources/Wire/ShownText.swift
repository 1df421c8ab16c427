/// Texts that somebody else has chosen, made safe for a line of output or for a command.
extension String {
    /// The text with Go's escapes in place of line breaks and of everything else that is not printable.
    package var oneLine: String {
        unicodeScalars.reduce(into: "") { $0 += isPrintable($1) ? String($1) : goEscaped($1) }
    }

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
