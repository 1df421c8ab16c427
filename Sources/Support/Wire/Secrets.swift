/// Takes passwords out of what is logged, printed or served.
package enum Secrets {
    private static let mask = "<hidden>"

    /// The value of a flag or of its variable. The name tells what it holds: `…password` a password, and
    /// `…user` perhaps one behind a colon.
    package static func hidden(in value: String, ofFlag name: some StringProtocol) -> String {
        if name.hasSuffix("password") { return mask }
        return name.hasSuffix("user") ? hidden(inUser: value) : hidden(inURLsOf: value)
    }

    /// A command line with flags in Go's forms: one or two dashes, and the value behind `=` or in the next
    /// word.
    package static func hidden(inArguments arguments: [String]) -> [String] {
        var flag = ""
        return arguments.map { word in
            let previous = flag
            flag = ""
            let isSecret = previous.hasSuffix("password") || previous.hasSuffix("user")
            guard !isSecret, word.utf8.first == UInt8(ascii: "-") else {
                return hidden(in: word, ofFlag: previous)
            }
            guard let (name, value) = split(word, at: "=") else {
                flag = word
                return word
            }
            return name + "=" + hidden(in: value, ofFlag: name)
        }
    }

    /// `name` or `name:password`.
    package static func hidden(inUser user: String) -> String {
        split(user, at: ":").map { $0.before + ":" + mask } ?? user
    }

    /// Any text, in which URLs may have the form `scheme://user:password@host`.
    package static func hidden(inURLsOf text: String) -> String {
        guard text.utf8.contains(UInt8(ascii: "@")) else { return text }
        var rest = Array(text.utf8)[...]
        var shown: [UInt8] = []
        while let slashes = rest.indices.first(where: { rest[$0...].starts(with: "://".utf8) }) {
            let authority = rest[(slashes + 3)...].prefix { $0 > 0x20 && !#"/""#.utf8.contains($0) }
            shown += rest[..<authority.startIndex]
            rest = rest[authority.startIndex...]
            guard let at = authority.lastIndex(of: UInt8(ascii: "@")),
                let colon = authority[..<at].firstIndex(of: UInt8(ascii: ":"))
            else { continue }
            shown += rest[...colon] + mask.utf8
            rest = rest[at...]
        }
        return String(decoding: shown + rest, as: UTF8.self)
    }

    private static func split(_ text: String, at mark: Unicode.Scalar) -> (before: String, after: String)? {
        let scalars = text.unicodeScalars
        return scalars.firstIndex(of: mark).map {
            (String(scalars[..<$0]), String(scalars[$0...].dropFirst()))
        }
    }
}
