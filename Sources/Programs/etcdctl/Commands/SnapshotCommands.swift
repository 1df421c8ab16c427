import EtcdClient
import Glibc
import OfflineCommands
import Terminal
import Wire

extension Etcdctl {
    static let snapshot = Command(
        use: "snapshot <subcommand>", short: "Manages etcd node snapshots", group: .maintenance,
        commands: [saveSnapshot, snapshotStatus, restoreSnapshot])

    private static let saveSnapshot = Command(
        use: "save <filename>", short: "Stores an etcd node backend snapshot to a given file"
    ) { invocation in
        var invocation = invocation
        try invocation.expect(1, "snapshot save expects one argument <filename>")
        let (configuration, _) = try await invocation.prepare()
        if configuration.endpoints.count != 1 {
            throw Exit.badArguments(
                "snapshot must be requested to one selected node, not multiple "
                    + "\(goList(configuration.endpoints))")
        }
        // As long as it takes, unless somebody says how long that is.
        let timeout = invocation.isGiven(GlobalFlags.commandTimeout) ? configuration.timeout : nil
        let path = invocation.text(0)
        let file = try SnapshotFile(path)
        let client = try await Invocation.client(configuration)
        do throws(EtcdError) { _ = try await client.status() } catch { throw file.abandon("\(error)") }
        let saving = Task { try await save(client, file) }
        let limit = Task {
            guard let timeout else { return }
            await client.rest(timeout)
            if !Task.isCancelled { saving.cancel() }
        }
        let version = try await saving.value
        limit.cancel()
        print("Snapshot saved at \(path)")
        if !version.isEmpty { print("Server version \(version)") }
    }

    /// Answers the version of the server that wrote the database, where that is known.
    private static func save(_ client: Client, _ file: SnapshotFile) async throws -> String {
        var version = ""
        var (received, isUnconfirmed) = (0 as UInt64, false)
        do {
            var bar: ProgressBar?
            for try await part in try await client.snapshot() {
                received += UInt64(part.bytes.count)
                isUnconfirmed = part.isUnconfirmed
                if !part.version.isEmpty { version = part.version }
                if let problem = file.write(part.bytes.array) { throw file.abandon(problem) }
                let shown =
                    bar ?? ProgressBar("saving", total: received + part.remaining, isQuiet: isatty(2) == 0)
                bar = shown
                shown.update(received)
            }
            bar?.finish()
        } catch let error as EtcdError {
            throw file.abandon("\(error)")
        }
        // Pages, and 32 bytes of SHA-256 behind them.
        if received % 512 != 32 { throw file.abandon("sha256 checksum not found [bytes: \(received)]") }
        try file.finish()
        if isUnconfirmed {
            report(
                "Warning: the member reaches no majority, so the backup may lack answered writes. Keep "
                    + "earlier backups, and compare the other members' with `etcdutl snapshot status`")
        }
        return version
    }

    private static let snapshotStatus = Command(
        use: "status <filename>",
        short: "[deprecated] Gets backend snapshot status of a given file (`etcdutl snapshot status`)"
    ) { invocation in
        var invocation = invocation
        OfflineForm.announce("snapshot status")
        try invocation.expect(1, "snapshot status requires exactly one argument")
        try invocation.readEnvironment()
        let format = invocation.text(GlobalFlags.writeOut)
        try OfflineForm.run(["snapshot", "status", "--write-out", format, "--", invocation.text(0)])
    }

    private static let skipsHashCheck = Flag(
        "skip-hash-check", false,
        "Ignore snapshot integrity hash value (required if copied from data directory)")
    private static let marksCompacted = Flag(
        "mark-compacted", false, "Changes nothing: the history is compacted anyway")
    /// Those that are handed on as they are.
    private static let restoreTexts = [
        Flag("data-dir", [UInt8](), "Path to the output data directory"),
        Flag("wal-dir", [UInt8](), "Path to the WAL directory (use --data-dir if none given)"),
        Flag("name", Array("default".utf8), "Human-readable name for this member"),
        Flag(
            "initial-cluster", Array("default=http://localhost:2380".utf8),
            "Initial cluster configuration for restore bootstrap"),
        Flag(
            "initial-cluster-token", Array("etcd-cluster".utf8),
            "Initial cluster token for the etcd cluster during restore bootstrap"),
        Flag(
            "initial-advertise-peer-urls", Array("http://localhost:2380".utf8),
            "List of this member's peer URLs to advertise to the rest of the cluster"),
        Flag("bump-revision", [UInt8](), "The least by which the revision is raised; 0 keeps it"),
        Flag("to-revision", [UInt8](), "Revision to restore from an archive (default: the newest)"),
        Flag("to-time", [UInt8](), "Time to restore from an archive, as 2026-11-22T09:05:54Z"),
        Flag("initial-memory-map-size", [UInt8](), "Understood, and without a meaning here").hidden,
    ]

    private static let restoreSnapshot = Command(
        use: "restore <filename> [options]",
        short:
            "[deprecated] Restores an etcd member snapshot to an etcd directory (`etcdutl snapshot restore`)",
        flags: (restoreTexts as [any AnyFlag]) + [skipsHashCheck, marksCompacted]
    ) { invocation in
        OfflineForm.announce("snapshot restore")
        try invocation.expect(1, "snapshot restore requires exactly one argument")
        var line = ["snapshot", "restore"]
        for flag in restoreTexts where invocation.isGiven(flag) {
            line.append("--\(flag.name)=\(invocation.text(flag))")
        }
        for flag in [skipsHashCheck, marksCompacted] where invocation[flag] { line.append("--\(flag.name)") }
        try OfflineForm.run(line + ["--", invocation.text(0)])
    }
}

/// What moved to `etcdutl` in etcd 3.5, and scripts still ask of this program.
enum OfflineForm {
    static func announce(_ command: String) { report("Deprecated: Use `etcdutl \(command)` instead.\n") }

    /// Runs a command of etcdutl, and ends as that does where it fails.
    static func run(_ line: [String]) throws(Exit) {
        let ending = outcome(Etcdutl.self, of: GoArguments(line, for: Etcdutl.self).arranged)
        if ending.status == 0 { return }
        if !ending.message.isEmpty { report(ending.message) }
        throw ending.status == 2 ? Exit(.badArguments, nil) : Exit(status: ending.status)
    }
}
