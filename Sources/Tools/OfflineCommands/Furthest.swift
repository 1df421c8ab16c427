import ArgumentParser
import Journal
import Logging
import Raft
import Recovery
import Store
import Terminal
import Wire

/// Says with which member a cluster should go on that has lost its majority (docs/operating/members.md).
struct Furthest: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "furthest",
        abstract: "Says how far data directories go, and which is the one for --force-new-cluster.")

    @OptionGroup(visibility: .hidden) var common: CommonOptions
    @Option(name: .customLong("wal-dir"), help: "The directory of the WAL: once for each data directory.")
    var walDirectories: [String] = []
    @Argument(help: "Data directories of one cluster. Their members may be running.")
    var directories: [String]

    func validate() throws {
        guard walDirectories.isEmpty || walDirectories.count == directories.count else {
            throw ValidationError("--wal-dir: give it once for each data directory, in the same order")
        }
    }

    func run() throws {
        let output = Output.standard()
        var holdings: [(root: String, holding: Holding)] = []
        var (clusters, unread) = (Set<UInt64>(), [String]())
        for (place, root) in directories.enumerated() {
            let directory = DataDirectory(
                root: root, wal: walDirectories.isEmpty ? "" : walDirectories[place])
            do throws(BootError) {
                let survey = try DirectoryRecovery(
                    existing: directory, logger: Logger(label: "furthest") { _ in SwiftLogNoOpLogHandler() }
                ).survey()
                if let mismatch = survey.mismatch { throw mismatch }
                output.line("\(root.shellWord): \(Self.describe(survey))")
                if let cluster = survey.identity?.clusterID { clusters.insert(cluster) }
                if let holding = survey.holding { holdings.append((root, holding)) }
            } catch {
                output.line("\(root.shellWord): \(error)")
                unread.append(root.shellWord)
            }
        }
        guard unread.isEmpty else { throw Failure("cannot compare \(unread.joined(separator: ", "))") }
        guard clusters.count <= 1 else { throw Failure("the directories are of different clusters") }
        guard let furthest = holdings.max(by: { $0.holding < $1.holding }) else {
            throw Failure("no directory has anything to start from")
        }
        if directories.count > 1 { output.line("furthest: \(furthest.root.shellWord)") }
    }

    private static func describe(_ survey: DirectorySurvey) -> String {
        let loss = survey.loss.map { "; \($0.text)" }
        guard let holding = survey.holding else { return "nothing to start from" + (loss ?? "") }
        return "term \(holding.last.term.rawValue), index \(holding.last.index.rawValue)"
            + (survey.localID.map { ", member \($0.hex)" } ?? "")
            + (holding.isWhole ? "" : loss ?? "; healing")
    }
}
