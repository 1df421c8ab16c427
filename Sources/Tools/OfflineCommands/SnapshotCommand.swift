import Archive
import ArgumentParser
import DaemonConfiguration
import Raft
import Store
import Terminal
import Transfer
import Wire

struct SnapshotCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "snapshot", abstract: "Looks at, restores and makes snapshots.",
        subcommands: [Status.self, RestoreCommand.self, SaveFromDataDirectory.self, Export.self])
}

struct Status: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "status", abstract: "Hash, revision, number of keys and size of a snapshot or database.")

    @OptionGroup var common: CommonOptions
    @Argument(help: "A snapshot of etcd, a .snap file, a database, a data directory or an archive.")
    var file: String

    func run() throws {
        let format = try common.format()
        if let catalog = Catalog.of(file) {
            return try ArchiveStatus(catalog: catalog).show(as: format, isQuiet: common.quiet)
        }
        let status = try common.transferring { () throws(TransferError) in
            let source = try StateSource(path: databasePath(file))
            if let damage = source.firstDamage() { throw TransferError.bolt(damage) }
            let bar = ProgressBar("reading", total: source.size, isQuiet: common.quiet)
            defer { bar.finish() }
            return try StateStatus(of: source, progress: bar.update)
        }
        let output = Output.standard()
        let hash = String(status.hash, radix: 16)
        var columns = [
            ("HASH", hash), ("REVISION", String(status.revision)), ("TOTAL KEYS", String(status.totalKeys)),
            ("TOTAL SIZE", sizeText(status.totalSize)),
        ]
        if let version = status.version { columns.append(("VERSION", version)) }
        switch format {
        case .simple: output.line(columns.map(\.1).joined(separator: ", "))
        case .table: output.line(table(columns.map { (name: $0.0, value: $0.1) }))
        case .json:
            output.jsonLine { json in
                json.number("hash", status.hash)
                json.number("revision", status.revision)
                json.number("totalKey", status.totalKeys)
                json.number("totalSize", status.totalSize)
                if let version = status.version { json.text("version", version) }
            }
        case .fields, .protobuf:
            output.line("\"Hash\" : \(status.hash)")
            output.line("\"Revision\" : \(status.revision)")
            output.line("\"Keys\" : \(status.totalKeys)")
            output.line("\"Size\" : \(status.totalSize)")
            if let version = status.version { output.line("\"Version\" : \"\(version)\"") }
        }
    }
}

struct RestoreCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "restore",
        abstract: "Makes a data directory from a snapshot, or from the data directory of a real etcd.")

    @OptionGroup var common: CommonOptions
    @Option(name: .customLong("data-dir"), help: "The directory to make; <name>.etcd if not given.")
    var dataDirectory: String?
    @Option(name: .customLong("wal-dir"), help: "Where the WAL goes; <data-dir>/member/wal if not given.")
    var walDirectory: String?
    @Option(help: "Name of this member.")
    var name: String = "default"
    @Option(name: .customLong("initial-cluster"), help: "All members: name=URL,….")
    var initialCluster: String?
    @Option(name: .customLong("initial-cluster-token"), help: "Token of the new cluster.")
    var token: String = "etcd-cluster"
    @Option(
        name: .customLong("initial-advertise-peer-urls"), help: "This member's peer URLs, comma separated.")
    var advertised: String = "http://localhost:2380"
    @Flag(name: .customLong("skip-hash-check"), help: "Accepts a file without the digest of `snapshot save`.")
    var skipHashCheck = false
    @Option(
        name: .customLong("bump-revision"),
        help: "The least by which the revision is raised. 0 keeps revisions, history and leases.",
        transform: goNumber)
    var bumpRevision: Int64?
    @Flag(name: .customLong("mark-compacted"), help: "Changes nothing: the history is compacted anyway.")
    var markCompacted = false
    @Option(name: .customLong("initial-memory-map-size"), help: .hidden, transform: goNumber)
    var initialMemoryMapSize: Int64?
    @OptionGroup var moment: TargetOptions
    @Argument(
        help: "snapshot.db of etcd, a .snap file or database of this server, a data directory or an archive.")
    var source: String

    /// It leaves room for the writes that follow.
    private static let bumpMax = Int64.max / 2

    func validate() throws {
        guard (0...Self.bumpMax).contains(bumpRevision ?? 0) else {
            throw ValidationError("--bump-revision must be from 0 to \(Self.bumpMax); it can be left out")
        }
        if markCompacted, bumpRevision == 0 {
            throw ValidationError("--mark-compacted required --bump-revision to be set")
        }
    }

    func run() throws {
        let (members, local) = try founders()
        // Scripts pass variables that may be empty, which etcd takes for the default.
        let directory = dataDirectory.flatMap { $0.isEmpty ? nil : $0 } ?? "\(name).etcd"
        var plan = RestorePlan(source: source, dataDirectory: directory, members: members, localID: local)
        plan.walDirectory = walDirectory == "" ? nil : walDirectory
        plan.skipsHashCheck = skipHashCheck
        plan.target = moment.target
        plan.bumpRevision = bumpRevision
        let report = try common.transferring { () throws(TransferError) in
            let size = (try? StateSource(path: databasePath(source)))?.size ?? 0
            let bar = ProgressBar("restoring", total: size, isQuiet: common.quiet)
            defer { bar.finish() }
            return try Restore(plan, progress: bar.update).run()
        }
        for damage in report.damage { Terminal.report("warning: \(damage)") }
        if !common.quiet {
            // Scripts and etcd's own tests wait for the first two words.
            for member in members {
                Terminal.report("added member \(member.id.hex): \(member.peerURLs.joined(separator: ","))")
            }
            let cluster = String(report.clusterID, radix: 16)
            let origin: String = report.archived.map { ", as of \($0.time), from \($0.folder)" } ?? ""
            Terminal.report(
                "restored \(plan.dataDirectory): revision \(report.revision), "
                    + "compacted \(report.compactedRevision), member \(local.hex), cluster \(cluster)"
                    + (report.caughtUp > 0 ? ", \(report.caughtUp) entries from the log" : "") + origin)
            if !plan.keepsRevisions {
                Terminal.report(
                    "the first leader will raise the revision, compact the history and renew no lease of "
                        + "the backup, so that clients start afresh; --bump-revision=0 prevents that")
            }
        }
    }

    private func founders() throws -> (members: [ClusterMember], localID: MemberID) {
        let cluster = initialCluster ?? "\(name)=http://localhost:2380"
        do throws(InitialCluster.Problem) {
            return try InitialCluster.founders(cluster, name: name, advertised: advertised, token: token)
        } catch {
            throw Failure("\(error)")
        }
    }
}

struct SaveFromDataDirectory: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "save-from-data-dir",
        abstract: "Makes a snapshot of a data directory, with the writes that only its WAL has.")

    @OptionGroup var common: CommonOptions
    @Option(name: .customLong("data-dir"), help: "Data directory of this server or of a real etcd.")
    var dataDirectory: String
    @Option(name: .customLong("wal-dir"), help: "Where its WAL is; <data-dir>/member/wal if not given.")
    var walDirectory: String?
    @Argument(help: "The file to make.")
    var file: String

    func run() throws { try export(dataDirectory, wal: walDirectory, to: file, common) }
}

struct Export: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "export", abstract: "Writes a state as a snapshot that a real etcd restores.")

    @OptionGroup var common: CommonOptions
    @Option(help: "bbolt.")
    var format: String = "bbolt"
    @Option(name: .customLong("wal-dir"), help: "Where the WAL is; <data-dir>/member/wal if not given.")
    var walDirectory: String?
    @Flag(help: "Saves all that can be read of a damaged member, and lists what is lost.")
    var salvage = false
    @Argument(help: "A .snap file, a database, a snapshot or a data directory.")
    var source: String
    @Argument(help: "The file to make.")
    var file: String

    func validate() throws {
        if format != "bbolt" { throw ValidationError("format must be bbolt.") }
    }

    func run() throws {
        // Only this server's database has checksums, by which sound records can be told from damaged ones.
        let isOfEtcd = (try? StateSource.kind(of: databasePath(source))).map { $0 != .database } ?? false
        guard salvage, !isOfEtcd else {
            return try export(salvage ? databasePath(source) : source, wal: walDirectory, to: file, common)
        }
        let losses = try common.transferring { () throws(TransferError) in
            let (state, losses) = try WorkingState.salvage(
                source, wal: walDirectory, scratch: folder(of: file))
            _ = try SnapshotExport.run(state.source, to: file)
            return losses
        }
        let output = Output.standard()
        for loss in losses { output.line("lost: \(loss)") }
        output.line(losses.isEmpty ? "Nothing is lost." : "The history is compacted.")
        output.line("Snapshot saved at \(file)")
    }
}

private func export(_ source: String, wal: String?, to file: String, _ common: CommonOptions) throws {
    try common.transferring { () throws(TransferError) in
        let size = try StateSource(path: databasePath(source)).size
        let reading = ProgressBar("reading", total: size, isQuiet: common.quiet)
        let state = try WorkingState.open(
            source, wal: wal, scratch: folder(of: file), progress: reading.update)
        reading.finish()
        let bar = ProgressBar("writing", total: 2 * size, isQuiet: common.quiet)
        _ = try SnapshotExport.run(state.source, to: file, progress: bar.update)
        bar.finish()
        if state.caughtUp > 0, !common.quiet { report("applied \(state.caughtUp) entries of the log") }
    }
    Output.standard().line("Snapshot saved at \(file)")
}

private func folder(of file: String) -> String { file.lastIndex(of: "/").map { String(file[...$0]) } ?? "." }

/// The database of a data directory, or the file itself.
func databasePath(_ path: String) -> String { StateSource.databasePath(path) }
