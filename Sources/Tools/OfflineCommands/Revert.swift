import ArgumentParser
import DaemonConfiguration
import Logging
import Raft
import Recovery
import Store
import Terminal
import Wire

/// The way back in place (docs/operating/migrate.md).
struct Revert: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "revert", abstract: "Turns the data directory of a stopped member into that of etcd.")

    @OptionGroup var common: CommonOptions
    @Option(name: .customLong("data-dir"), help: "The member's data directory.")
    var dataDirectory: String
    @Option(
        name: .customLong("quota-backend-bytes"), parsing: .unconditional,
        help: "The quota that etcd will have (0: 2 GiB). A database that would not fit is refused.",
        transform: goNumber)
    var quota: Int64?
    @Option(name: .customLong("wal-dir"), help: "The directory of the WAL, if the member has that flag.")
    var walDirectory = ""
    @Option(name: .customLong("target-version"), help: "The etcd that is to run there: 3.1 to 3.7.")
    var targetVersion: String

    func run() throws {
        guard let version = ClusterVersion(targetVersion), EtcdRelease(version).mayBeMixed else {
            throw ValidationError("--target-version \(targetVersion): expected 3.1 to 3.7")
        }
        let directory = DataDirectory(root: dataDirectory, wal: walDirectory)
        var reversion = Reversion(
            of: directory, to: ClusterVersion(major: version.major, minor: version.minor),
            logger: Logger(label: "revert") { _ in SwiftLogNoOpLogHandler() })
        if let quota, quota >= 0 {
            reversion.quota =
                quota == 0 ? UInt64(ServerConfiguration.Storage.defaultQuotaBytes) : UInt64(quota)
        }
        if !common.quiet {
            reversion.tellRoom = { Terminal.report("This needs \(sizeText($0)) of free space in \($1).") }
        }
        var bar: ProgressBar?
        let report = try common.waiting(while: Self.isLocked) { () throws(Reversion.Failure) in
            defer { bar?.finish() }
            return try reversion.run { done, size in
                bar = bar ?? ProgressBar("writing", total: size, isQuiet: common.quiet)
                bar?.update(done)
            }
        }
        if let report { tellSize(of: report) }
        for learner in report?.unpromoted ?? [] {
            Terminal.report(
                "Member \(learner.hex) was to become a voter, but etcd promotes no learner by itself. "
                    + "Once it has caught up, run `etcdctl member promote \(learner.hex)`.")
        }
        Output.standard().line(
            report.map {
                "\(dataDirectory) is now a data directory of etcd: member \($0.member.hex), "
                    + "revision \($0.revision), index \($0.index.rawValue)"
            } ?? "\(dataDirectory) is a data directory of etcd already")
    }

    private static func isLocked(_ failure: Reversion.Failure) -> Bool {
        if case .boot(.databaseLocked) = failure { true } else { false }
    }

    /// The quota of the member is not stored, so without the flag the operator has to compare.
    private func tellSize(of report: Reversion.Report) {
        guard quota == nil, !common.quiet else { return }
        Terminal.report(
            "The database has \(sizeText(report.size)) in the format of etcd, which needs a "
                + "--quota-backend-bytes of at least \(Reversion.quota(for: report.size)) for it.")
    }
}
