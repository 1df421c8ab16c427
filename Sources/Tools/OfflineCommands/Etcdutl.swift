import ArgumentParser
import Backend
import Glibc
import Telemetry
import Terminal
import Transfer
import Wire

/// etcd's offline tool, on data directories of this server and of etcd.
package struct Etcdutl: ParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "etcdutl",
        abstract: "Works on data directories and snapshots, without a running member.",
        subcommands: [
            SnapshotCommand.self, Defrag.self, HashKV.self, Migrate.self, Revert.self, Furthest.self,
            ArchiveCommand.self, Completion.self, ShowVersion.self,
        ])

    package init() {}
}

/// How a result is printed.
enum WriteOut: String, ExpressibleByArgument, CaseIterable {
    case simple, json, fields, table, protobuf
}

/// Flags every command has.
struct CommonOptions: ParsableArguments {
    @Option(name: [.customLong("write-out"), .customShort("w")], help: "simple, json, fields or table.")
    var writeOut: WriteOut = .simple
    @Option(help: "How long to wait while another process uses the database (10s, 1m30s; 0: for ever).")
    var timeout: String = "10s"
    @Flag(help: "No progress on standard error.")
    var quiet = false

    func validate() throws {
        guard let nanoseconds = GoDuration.nanoseconds(timeout), nanoseconds >= 0 else {
            throw ValidationError("--timeout \(timeout): give a duration such as 10s or 1m30s")
        }
    }

    /// Runs `body`, printing a transfer's failure like any other. Where another process uses the database,
    /// which is found out before anything is changed, it tries again until `--timeout` is over.
    func transferring<R>(_ body: () throws(TransferError) -> R) throws -> R {
        try waiting(while: { if case .backend(.locked) = $0 { true } else { false } }, body)
    }

    /// The same for work with another type of error.
    func waiting<R, E>(while isLocked: (E) -> Bool, _ body: () throws(E) -> R) throws -> R {
        let wait = GoDuration.nanoseconds(timeout) ?? 0
        let end = ContinuousClock.now + .nanoseconds(wait)
        while true {
            do throws(E) { return try body() } catch {
                guard isLocked(error), wait == 0 || ContinuousClock.now < end else {
                    let isDamage = (error as? TransferError)?.isDamage == true
                    let remedy = ". `etcdutl snapshot export --salvage` saves all that can be read"
                    throw Failure("\(error)" + (isDamage ? remedy : ""))
                }
                // Nothing is waited for but the time.
                poll(nil, 0, 100)
            }
        }
    }

    /// For a result that is printed in one of the formats. etcd's tool knows protobuf by name and has no
    /// message for its results: its words, its status.
    func format() throws -> WriteOut {
        guard writeOut == .protobuf else { return writeOut }
        report("Error: protobuf not supported as output format")
        throw ExitCode(4)
    }
}

/// A table as etcd's tools draw it: names centred, numbers to the right.
func table(_ columns: [(name: String, value: String)]) -> String {
    let widths = columns.map { max($0.name.count, $0.value.count) + 2 }
    let rule = "+" + widths.map { String(repeating: "-", count: $0) }.joined(separator: "+") + "+"
    func centred(_ text: String, _ width: Int) -> String {
        let left = (width - text.count) / 2
        return String(repeating: " ", count: left) + text
            + String(repeating: " ", count: width - text.count - left)
    }
    let names = zip(columns, widths).map { centred($0.name, $1) }.joined(separator: "|")
    let values = zip(columns, widths).map { padded($0.value, $1 - 1) + " " }.joined(separator: "|")
    return [rule, "|\(names)|", rule, "|\(values)|", rule].joined(separator: "\n")
}

struct Completion: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "completion",
        abstract: "Prints the completions of a shell: bash, zsh, fish or powershell.")

    @OptionGroup(visibility: .hidden) var common: CommonOptions
    @Argument(help: "bash, zsh, fish or powershell.")
    var shell: String

    func run() throws {
        if shell == "powershell" { return Output.standard().line(PowerShellCompletion.script) }
        guard let shell = CompletionShell(rawValue: shell) else {
            throw ValidationError("shell must be bash, zsh, fish or powershell.")
        }
        Output.standard().line(Etcdutl.completionScript(for: shell))
    }
}

struct ShowVersion: ParsableCommand {
    static let configuration = CommandConfiguration(commandName: "version", abstract: "Prints the version.")

    @OptionGroup(visibility: .hidden) var common: CommonOptions

    func run() {
        let output = Output.standard()
        output.write(Version.text(tool: "etcdutl", isForTerminal: output.isTerminal))
    }
}
