import GoFlags
import Wire

/// Settings with the names of those that somebody gave.
struct CollectedSettings: Sendable, Equatable {
    var settings = Settings()
    /// Plain names (an experimental name counts as its plain one).
    var given: Set<String> = []
    /// The words from the command line, by plain name, last one.
    var words: [String: String] = [:]
    /// A file leaves some derived defaults alone that the command line does not.
    var isFromFile = false
}

/// Reads the daemon's flags into settings. The last value of a flag wins, and the first word that is no flag
/// ends them, as in Go's package flag.
struct CommandLineReader {
    enum Request { case flags, help, shortHelp }

    var collected = CollectedSettings()
    /// The first word that is not a flag.
    private(set) var positional: String?

    var settings: Settings { collected.settings }

    mutating func read(_ arguments: [String]) throws(ConfigurationFailure) -> Request {
        var reader = FlagReader<Flag>(arguments, .flag) { name in
            FlagTable.byName[name.description].map { ($0, $0.isBoolean) }
        }
        while true {
            let item: FlagReader<Flag>.Item?
            do throws(FlagError) { item = try reader.next() } catch {
                if error.name == .long("help") { return .help }
                if error.name == .long("h") { return .shortHelp }
                let near = nearName(to: error.name.description, among: FlagTable.byName.keys.sorted())
                let hint = error.reason == .unknown ? near.map { "\nDid you mean --\($0)?" } : nil
                throw CommandLineReader.refuse(error.description + (hint ?? ""))
            }
            switch item {
            case .flag(let flag, let name, let value):
                try set(flag, named: name, to: String(decoding: value, as: UTF8.self))
            case .argument(let word):
                positional = String(decoding: word, as: UTF8.self)
                return .flags
            case .endOfFlags, nil:
                positional = reader.rest.first.map { String(decoding: $0, as: UTF8.self) }
                return .flags
            }
        }
    }

    private mutating func set(
        _ flag: Flag, named name: FlagName, to value: String
    ) throws(ConfigurationFailure) {
        do throws(ValueError) {
            try flag.set(value, in: &collected.settings)
        } catch {
            let quoted = goQuoted(value)
            throw CommandLineReader.refuse(
                flag.isBoolean
                    ? "invalid boolean value \(quoted) for -\(name): \(error.text)"
                    : "invalid value \(quoted) for flag -\(name): \(error.text)")
        }
        collected.given.insert(flag.name)
        collected.words[flag.name] = value
    }

    private static func refuse(_ message: String) -> ConfigurationFailure {
        ConfigurationFailure(message: message + "\n" + HelpText.usage, exitCode: 2)
    }
}
