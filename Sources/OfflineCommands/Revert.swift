import ArgumentParser
import Glibc
import Logging
import MemberCore
import Raft
import Store
import Terminal

/// The way back in place (docs/operating/migrate.md).
struct Revert: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "revert", abstract: "Turns the data directory of a stopped member into that of etcd.")

    @OptionGroup var common: CommonOptions
    @Option(name: .customLong("data-dir"), help: "The member's data directory.")
    var dataDirectory: String
    @Option(name: .customLong("wal-dir"), help: "The directory of the log, if the member has that flag.")
    var walDirectory = ""
    @Option(name: .customLong("target-version"), help: "The etcd that is to run there: 3.1 to 3.7.")
    var targetVersion: String

    func run() throws {
        guard let version = ClusterVersion(targetVersion), EtcdRelease(version).mayBeMixed else {
            throw ValidationError("--target-version \(targetVersion): expected 3.1 to 3.7")
        }
        let directory = DataDirectory(root: dataDirectory, wal: walDirectory)
        becomeOwner(of: directory.snapshots)
        let reversion = Reversion(
            of: directory, to: ClusterVersion(major: version.major, minor: version.minor),
            logger: Logger(label: "revert") { _ in SwiftLogNoOpLogHandler() })
        var bar: ProgressBar?
        let report = try common.waiting(while: Self.isLocked) { () throws(Reversion.Failure) in
            defer { bar?.finish() }
            return try reversion.run { done, size in
                bar = bar ?? ProgressBar("writing", total: size, isQuiet: common.quiet)
                bar?.update(done)
            }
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

    /// Root works as the user whose member this is, because that user could not open files of root.
    private func becomeOwner(of path: String) {
        var status = stat()
        guard geteuid() == 0, unsafe stat(path, &status) == 0, status.st_uid != 0 else { return }
        if setegid(status.st_gid) == 0, seteuid(status.st_uid) == 0, unsafe stat(path, &status) == 0 {
            return
        }
        _ = (seteuid(0), setegid(getgid()))
        report("The owner of \(path) cannot reach it from here. Give the new files to that user with chown.")
    }
}
