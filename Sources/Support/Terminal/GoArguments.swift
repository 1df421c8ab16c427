import ArgumentParser
import GoFlags

/// Rewrites a command line that was written for one of etcd's tools, so that ArgumentParser reads it alike.
///
/// | written | stands for |
/// |---|---|
/// | `-w json snapshot stat f` | `snapshot status f -w json` |
/// | `-data-dir d`, `-wjson`, `-w=json` | `--data-dir=d`, `-w json` |
/// | `--force=1`, `--force=false` | `--force`, and nothing (or `--no-force`, where there is such a flag) |
///
/// What is no flag of the tool is left for ArgumentParser to complain about.
package struct GoArguments {
    private let root: any ParsableCommand.Type
    /// Whether a flag takes a value, by its name with the dashes, for all commands that the line may mean.
    private let takesValue: [String: Bool]
    private let arguments: [String]

    package init(_ arguments: [String], for root: any ParsableCommand.Type) {
        self.root = root
        self.arguments = arguments
        // Reading the flags of a command takes milliseconds, and most lines begin with their command.
        var named = root
        for word in arguments {
            guard let next = Self.subcommand(word, of: named) else { break }
            named = next
        }
        func all(_ command: any ParsableCommand.Type) -> [(String, Bool)] {
            Self.flags(of: command, in: root) + command.configuration.subcommands.flatMap(all)
        }
        takesValue = Dictionary(all(named)) { first, _ in first }
    }

    /// Reads the flags from a command's help, which is the only list that ArgumentParser gives out. A line
    /// there begins with `  -w, --write-out <write-out>` or `  --secure/--no-secure`.
    private static func flags(
        of command: any ParsableCommand.Type, in root: any ParsableCommand.Type
    ) -> [(String, Bool)] {
        let help = root.helpMessage(for: command, includeHidden: true, columns: 1000)
        return help.split(separator: "\n").filter { $0.hasPrefix("  -") }.flatMap { line in
            let words = line.split { " ,/".contains($0) }
            let names = words.prefix { $0.hasPrefix("-") }
            let takesValue = words.dropFirst(names.count).first?.hasPrefix("<") == true
            return names.map { (String($0), takesValue) }
        }
    }

    /// The line for ArgumentParser.
    package var arranged: [String] {
        var (command, names) = (root, [String]())
        var flags: [(name: String, words: [String])] = []
        var others: [String] = []
        var rest = arguments[...]
        while let word = rest.first, word != "--" {
            rest.removeFirst()
            if let (name, attached) = flag(word) {
                if takesValue[name] == false { flags.removeAll { $0.name == name } }
                let value = attached ?? (takesValue[name] == true ? rest.popFirst() : nil)
                flags.append((name, words(name, value)))
            } else if others.isEmpty, let next = Self.subcommand(word, of: command) {
                command = next
                names.append(next._commandName)
            } else {
                // ArgumentParser would find `-h` among the letters of a mistyped `-hash`.
                let isLong = word.count > 2 && word.hasPrefix("-") && word.dropFirst().first?.isLetter == true
                others.append(isLong ? "-" + word : word)
            }
        }
        if !command.configuration.subcommands.isEmpty {
            // A group shows its help or refuses the command, whatever flags of its commands are given.
            let own = Self.flags(of: command, in: root).map(\.0)
            flags.removeAll { !own.contains($0.name) }
        }
        return names + others + flags.flatMap(\.words) + rest
    }

    /// The flag that a word names, with the value that the word contains.
    private func flag(_ word: String) -> (name: String, value: String?)? {
        guard word.hasPrefix("-") else { return nil }
        let body = word.drop { $0 == "-" }
        let name = body.prefix { $0 != "=" }
        let value = name.count < body.count ? String(body.dropFirst(name.count + 1)) : nil
        if let known = ["--\(name)", "-\(name)"].first(where: { takesValue[$0] != nil }) {
            return (known, value)
        }
        let letter = String(word.prefix(2))
        return takesValue[letter] == true ? (letter, String(word.dropFirst(2))) : nil
    }

    private func words(_ name: String, _ value: String?) -> [String] {
        guard let value else { return [name] }
        if takesValue[name] == true {
            // ArgumentParser takes `--name=` for a flag whose value is the next word.
            return value.isEmpty || !name.hasPrefix("--") ? [name, value] : ["\(name)=\(value)"]
        }
        guard let isSet = GoValue.boolean(value) else { return ["\(name)=\(value)"] }
        let opposite = "--no-\(name.dropFirst(2))"
        return isSet ? [name] : takesValue[opposite] == nil ? [] : [opposite]
    }

    /// The command of exactly this name, or the only one whose name begins so.
    private static func subcommand(
        _ word: String, of group: any ParsableCommand.Type
    ) -> (any ParsableCommand.Type)? {
        let longer = group.configuration.subcommands.filter {
            !word.isEmpty && $0._commandName.hasPrefix(word)
        }
        return longer.count == 1 ? longer[0] : longer.first { $0._commandName == word }
    }
}

/// Reads the value of a numeric flag as Go does: `1_000_000`, `0x10`.
@Sendable package func goNumber(_ text: String) throws -> Int64 {
    do throws(ValueError) { return Int64(try GoValue.signed(text)) } catch {
        throw ValidationError(error.text)
    }
}
