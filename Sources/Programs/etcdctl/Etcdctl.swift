import EtcdClient
import Glibc
import Telemetry
import Terminal

/// The program: its commands, and how one of them is run.
enum Etcdctl {
    static let root: Command = Command(
        use: "etcdctl", short: "A simple command line client for etcd3.", sharedFlags: GlobalFlags.all,
        commands: [
            get, put, delete, transaction, compaction, watch, lease, member, endpoint, alarm, defragment,
            snapshot, history, undo, export, importKeys, diff,
            moveLeader, downgrade, raiseVersion, lock, elect, auth, user, role, makeMirror, check, doctor,
            top, console, completion, complete, help, version, options,
        ])

    /// The program's arguments as the bytes that they are: a key is no text.
    static func arguments() -> [[UInt8]] {
        // The arguments of a process are C strings, and stay where they are.
        (1..<max(1, Int(CommandLine.argc))).compactMap { place in
            guard let argument = unsafe CommandLine.unsafeArgv[place] else { return nil }
            return unsafe Array(UnsafeRawBufferPointer(start: argument, count: strlen(argument)))
        }
    }

    static func run(_ line: [[UInt8]]) async throws {
        if let wanted = environmentValue("ETCDCTL_API"), !wanted.isEmpty, wanted != Array("3".utf8) {
            throw Exit(
                .error,
                "ETCDCTL_API: version \(String(decoding: wanted, as: UTF8.self)) is not supported: use 3")
        }
        if line.first == Array(complete.name.utf8) {
            for word in completions(Array(line.dropFirst())) { print(word) }
            return
        }
        let (path, rest) = try CommandPath.find(root, line)
        do { try await run(path, rest) } catch {
            var exit = Exit(error)
            if exit.text != nil, let status = path.command.failureStatus { exit.status = status }
            throw exit
        }
    }

    private static func run(_ path: CommandPath, _ rest: [[UInt8]]) async throws {
        let invocation = try Invocation(path, rest)
        guard let body = path.command.run, !invocation[HelpPage.flag("")] else {
            return Output.standard().write(HelpPage(path: path).text)
        }
        try await body(invocation)
    }

    static let help = Command(use: "help [command]", short: "Help about any command", group: .utility) {
        invocation in
        let (path, _) = try CommandPath.find(root, invocation.arguments)
        Output.standard().write(HelpPage(path: path).text)
    }

    static let version = Command(
        use: "version", short: "Prints the version of etcdctl", group: .utility
    ) { _ in
        let output = Output.standard()
        output.write(Version.text(tool: "etcdctl", isForTerminal: output.isTerminal))
    }

    static let options = Command(
        use: "options", short: "Show the global command-line flags", group: .utility
    ) { _ in
        print("The following options can be passed to any command:\n\n" + HelpPage.table(GlobalFlags.all))
    }
}
