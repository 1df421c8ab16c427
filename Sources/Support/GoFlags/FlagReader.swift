/// Splits a command line into flags with their values, and other arguments. Words are bytes, because a key
/// need not be text. The caller says which flags exist, and reads their values.
///
/// A value follows `=`, or is the next word. A switch never takes the next word: alone, its value is `true`.
package struct FlagReader<Flag> {
    package enum Item {
        case flag(Flag, name: FlagName, value: [UInt8])
        /// A word that is no flag and no value of one.
        case argument([UInt8])
        /// `--`. The words after it are in `rest`.
        case endOfFlags
    }

    /// The flag of a name, or nil if there is none.
    package typealias Lookup = (FlagName) -> (flag: Flag, isSwitch: Bool)?

    /// The words that are not read yet.
    package private(set) var rest: ArraySlice<[UInt8]>
    private let syntax: FlagSyntax
    private let lookup: Lookup
    private var word: [UInt8] = []
    /// What is not read yet of a word such as `-ab`.
    private var letters: ArraySlice<UInt8> = []

    package init(_ words: [[UInt8]], _ syntax: FlagSyntax, lookup: @escaping Lookup) {
        rest = words[...]
        self.syntax = syntax
        self.lookup = lookup
    }

    package init(_ words: some Sequence<String>, _ syntax: FlagSyntax, lookup: @escaping Lookup) {
        self.init(words.map { Array($0.utf8) }, syntax, lookup: lookup)
    }

    /// The next item, or nil at the end of the line.
    package mutating func next() throws(FlagError) -> Item? {
        if !letters.isEmpty { return try readLetter() }
        guard let next = rest.popFirst() else { return nil }
        word = next
        guard word.count > 1, word[0] == UInt8(ascii: "-") else { return .argument(word) }
        if word[1] == UInt8(ascii: "-") { return try readName(word.dropFirst(2)) }
        if syntax == .flag { return try readName(word.dropFirst()) }
        letters = word.dropFirst()
        return try readLetter()
    }

    private mutating func readName(_ body: ArraySlice<UInt8>) throws(FlagError) -> Item {
        let spelling = body.prefix { $0 != UInt8(ascii: "=") }
        let name = FlagName.long(String(decoding: spelling, as: UTF8.self))
        guard let (flag, isSwitch) = lookup(name) else {
            if body.isEmpty { return .endOfFlags }
            let isMalformed = spelling.isEmpty || spelling.first == UInt8(ascii: "-")
            throw error(isMalformed ? .malformed : .unknown, name)
        }
        let attached = spelling.count < body.count ? Array(body.dropFirst(spelling.count + 1)) : nil
        guard let value = attached ?? (isSwitch ? Array("true".utf8) : rest.popFirst()) else {
            throw error(.missingValue, name)
        }
        return .flag(flag, name: name, value: value)
    }

    /// `-w json`, `-wjson`, `-w=json`, and several switches after one dash.
    private mutating func readLetter() throws(FlagError) -> Item {
        let name = FlagName.letter(Character(UnicodeScalar(letters[letters.startIndex])))
        guard let (flag, isSwitch) = lookup(name) else { throw error(.unknown, name) }
        let tail = letters.dropFirst()
        let hasEquals = tail.first == UInt8(ascii: "=")
        if isSwitch && !hasEquals {
            letters = tail
            return .flag(flag, name: name, value: Array("true".utf8))
        }
        guard let value = tail.isEmpty ? rest.popFirst() : Array(hasEquals ? tail.dropFirst() : tail) else {
            throw error(.missingValue, name)
        }
        letters = []
        return .flag(flag, name: name, value: value)
    }

    private func error(_ reason: FlagError.Reason, _ name: FlagName) -> FlagError {
        let word = String(decoding: word, as: UTF8.self)
        let letters = String(decoding: letters, as: UTF8.self)
        let text =
            switch (reason, name, syntax) {
            case (.malformed, _, _): "bad flag syntax: \(word)"
            case (.unknown, .letter, _): "unknown shorthand flag: '\(name)' in -\(letters)"
            case (.unknown, .long, .flag): "flag provided but not defined: -\(name)"
            case (.unknown, .long, .pflag): "unknown flag: --\(name)"
            case (.missingValue, .letter, _): "flag needs an argument: '\(name)' in -\(letters)"
            case (.missingValue, .long, .flag): "flag needs an argument: -\(name)"
            case (.missingValue, .long, .pflag): "flag needs an argument: --\(name)"
            }
        return FlagError(reason: reason, name: name, word: word, description: text)
    }
}

/// The Go package whose rules a command line follows.
package enum FlagSyntax: Sendable {
    /// The standard library's, which the daemon uses: `-name` means the same as `--name`.
    case flag
    /// That of cobra's commands: one dash is followed by flags of one letter each.
    case pflag
}

/// A flag as it was typed, without its dashes.
package enum FlagName: Equatable, Sendable, CustomStringConvertible {
    case long(String)
    case letter(Character)

    package var description: String {
        switch self {
        case .long(let name): name
        case .letter(let letter): String(letter)
        }
    }
}

/// Why a word cannot be read as a flag.
package struct FlagError: Error, Sendable, CustomStringConvertible {
    package enum Reason: Sendable {
        case unknown, missingValue
        /// The name is empty, or begins with a third dash.
        case malformed
    }

    package let reason: Reason
    package let name: FlagName
    /// The whole word, with its dashes.
    package let word: String
    /// The text of the Go package.
    package let description: String
}
