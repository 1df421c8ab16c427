import GoFlags
import Terminal
import Wire

/// A command, or a group of commands.
struct Command: Sendable {
    /// Under which heading of the help a command stands.
    enum Group: String, CaseIterable, Sendable {
        case kv = "Key-value commands"
        case maintenance = "Cluster maintenance commands"
        case concurrency = "Concurrency commands"
        case authentication = "Authentication commands"
        case utility = "Utility commands"
    }

    typealias Body = @Sendable (Invocation) async throws -> Void

    /// The name and its arguments: `get [options] <key> [range_end]`.
    let use: String
    /// One line for the list of commands.
    let short: String
    /// For the command's own help; the short one where there is none.
    var long: String?
    var group: Group?
    /// Whether it leaves an abbreviation to the command of etcd that has it too: `u` stays `user`.
    var isAddition = false
    var aliases: [String] = []
    /// Understood, and no part of the help: what older releases had.
    var isHidden = false
    var flags: [any AnyFlag] = []
    /// Understood by the commands of a group, behind and before their names.
    var sharedFlags: [any AnyFlag] = []
    var commands: [Command] = []
    /// The exit status for every error that has a text, where the usual ones mean something else.
    var failureStatus: Int32?
    /// Nil for a group.
    var run: Body?

    var name: String { String(use.prefix { $0 != " " }) }

    /// Exactly this, or an abbreviation that is no other's (cobra's EnablePrefixMatching).
    fileprivate func command(_ typed: String) -> Command? {
        if let exact = commands.first(where: { $0.name == typed || $0.aliases.contains(typed) }) {
            return exact
        }
        guard !typed.isEmpty else { return nil }
        let longer = commands.filter { command in
            ([command.name] + command.aliases).contains { $0.hasPrefix(typed) }
        }
        let meant = longer.count == 1 ? longer : longer.filter { !$0.isAddition }
        return meant.count == 1 ? meant[0] : nil
    }
}

/// A command that was found on the line, with the groups that lead to it.
struct CommandPath {
    /// From the program itself to the command.
    var commands: [Command]

    var command: Command { commands[commands.count - 1] }
    /// `etcdctl member list`
    var name: String { commands.map(\.name).joined(separator: " ") }
    /// All that it understands, its own first.
    var flags: [any AnyFlag] {
        [HelpPage.flag(command.name)] + command.flags + commands.reversed().flatMap(\.sharedFlags)
    }

    /// The flag of a word: `--limit`, `-w`.
    func flag(_ word: String) -> (any AnyFlag)? {
        flags.first { word == "--\($0.name)" || word == $0.short.map { "-\($0)" } }
    }

    /// Finds the command of a line, whose flags may stand anywhere; answers what is left of the line.
    static func find(_ root: Command, _ line: [[UInt8]]) throws(Exit) -> (path: CommandPath, rest: [[UInt8]])
    {
        var path = CommandPath(commands: [root])
        var rest = line
        while !path.command.commands.isEmpty, let place = firstName(path, rest) {
            let typed = String(decoding: rest[place], as: UTF8.self)
            guard let next = path.command.command(typed) else { throw path.unknown(typed) }
            path.commands.append(next)
            rest.remove(at: place)
        }
        return (path, rest)
    }

    /// The place of the first argument that is no flag and no value of one.
    private static func firstName(_ path: CommandPath, _ line: [[UInt8]]) -> Int? {
        var place = 0
        while place < line.count {
            let argument = line[place]
            if argument == Array("--".utf8) { return nil }
            guard argument.first == UInt8(ascii: "-"), argument.count > 1 else { return place }
            let next = line.dropFirst(place + 1).first ?? []
            let hasValue = path.takesValue(
                String(decoding: argument, as: UTF8.self), before: String(decoding: next, as: UTF8.self))
            place += hasValue ? 2 : 1
        }
        return nil
    }

    /// Whether `next` is the value of the flag `word`. The flag may be one of a command that is named later,
    /// as in `--limit 1 get k`. Commands differ in which flags are switches, so a command's name is no value.
    private func takesValue(_ word: String, before next: String) -> Bool {
        if let flag = flag(word) { return !flag.isSwitch }
        if command.commands.contains(where: { $0.name == next || $0.aliases.contains(next) }) { return false }
        return command.commands.contains { CommandPath(commands: [$0]).takesValue(word, before: next) }
    }

    private func unknown(_ typed: String) -> Exit {
        // Behind a mistyped --user, its value is taken for the command.
        var text = "unknown command \"\(Secrets.hidden(inUser: typed))\" for \"\(name)\""
        let near = nearNames(to: typed, among: command.commands.filter { !$0.isHidden }.map(\.name))
        if !near.isEmpty { text += "\n\nDid you mean this?\n" + near.map { "\t\($0)\n" }.joined() }
        return Exit(.error, text + (near.isEmpty ? "\n" : "\n") + "Run '\(name) --help' for usage.")
    }
}
