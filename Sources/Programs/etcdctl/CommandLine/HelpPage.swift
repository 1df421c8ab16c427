/// The help of a command, laid out as cobra does (command.go, UsageTemplate; pflag's FlagUsages).
struct HelpPage {
    let path: CommandPath

    static func flag(_ name: String) -> Flag<Bool> { Flag("help", short: "h", false, "help for \(name)") }

    /// With what the command is for.
    var text: String {
        let command = path.command
        return trimmed(command.long ?? command.short) + "\n\n" + usage
            + "Use \"etcdctl options\" for a list of global command-line options (applies to all commands).\n"
    }

    /// What also follows a mistake.
    var usage: String {
        let command = path.command
        let isRoot = path.commands.count == 1
        let flags =
            (isRoot ? [] : [Self.flag(command.name)]) + command.flags + (isRoot ? [] : command.sharedFlags)
        // Those of the program itself are left to `etcdctl options`.
        let inherited = path.commands.dropFirst().dropLast().flatMap(\.sharedFlags)
        var text = "Usage:"
        if command.run != nil {
            let parents = path.commands.dropLast().map { $0.name + " " }.joined()
            text += "\n  \(parents)\(command.use)" + (flags.isEmpty ? "" : " [flags]")
        }
        if !command.commands.isEmpty { text += "\n  \(path.name) [command]" }
        if !command.aliases.isEmpty {
            text += "\n\nAliases:\n  " + ([command.name] + command.aliases).joined(separator: ", ")
        }
        text += lists(of: command)
        if !flags.isEmpty { text += "\n\nFlags:\n" + Self.table(flags) }
        if !inherited.isEmpty { text += "\n\nGlobal Flags:\n" + Self.table(inherited) }
        if !command.commands.isEmpty {
            text += "\n\nUse \"\(path.name) [command] --help\" for more information about a command."
        }
        return text + "\n"
    }

    private func lists(of command: Command) -> String {
        let shown = command.commands.filter { !$0.isHidden }.sorted { $0.name < $1.name }
        let width = max(11, shown.map(\.name.count).max() ?? 0)
        func list(_ commands: [Command]) -> String {
            commands.map { "\n  " + $0.name.padded(to: width) + " " + $0.short }.joined()
        }
        if shown.isEmpty { return "" }
        if shown.allSatisfy({ $0.group == nil }) { return "\n\nAvailable Commands:" + list(shown) }
        return Command.Group.allCases.map { group in
            "\n\n\(group.rawValue)" + list(shown.filter { $0.group == group })
        }.joined()
    }

    /// Flags in the order of their names, with what they are for in a column of its own.
    static func table(_ flags: [any AnyFlag]) -> String {
        let shown = flags.filter { !$0.isHidden }.sorted { $0.name < $1.name }
        let names = shown.map { flag in
            (flag.short.map { "  -\($0), " } ?? "      ") + "--\(flag.name)"
                + (flag.typeName.isEmpty ? "" : " \(flag.typeName)")
        }
        let width = names.map(\.count).max() ?? 0
        return zip(names, shown).map { name, flag in
            name.padded(to: width) + "   " + flag.usage + (flag.shownDefault.map { " (default \($0))" } ?? "")
        }.joined(separator: "\n")
    }

    private func trimmed(_ text: String) -> String {
        var text = text[...]
        while text.last?.isWhitespace == true { text.removeLast() }
        return String(text)
    }
}

extension String {
    /// With blanks behind it, at least so many letters.
    func padded(to width: Int) -> String { self + String(repeating: " ", count: max(0, width - count)) }
}
