import Archive
import Backend
import DaemonConfiguration
import Logging
import Net
import Raft
import Recovery
import Transfer
import Wire

/// The moment of an archive, or the snapshot file, with which members found their cluster
/// (--restore-from, --restore-to).
struct BootstrapRestore {
    private let source: String
    private let target: Target
    /// It is chosen once, because members that have restored it already may archive into the same folder.
    private var route: Route?
    /// The SHA-256 of a snapshot file, once that is verified.
    private var digest: [UInt8]?
    /// Why the last search has found no route.
    private(set) var failure: String?
    private var searchDue = MonotonicTime.now()

    private static let searchPause = Duration.seconds(5)

    /// Nil if no restore is asked for.
    init?(_ flags: ServerConfiguration.Archive) throws(BootError) {
        if flags.restoreSource.isEmpty { return nil }
        source = flags.restoreSource
        if flags.restoreTarget.isEmpty {
            target = .newest
        } else if let revision = Int64(flags.restoreTarget), revision > 0 {
            target = .revision(revision)
        } else if let time = Timestamp(flags.restoreTarget) {
            target = .time(time)
        } else {
            throw .configuration(
                "--restore-to \(goQuoted(flags.restoreTarget)) is neither a revision nor a time such as "
                    + "2026-11-22T09:05:54Z")
        }
    }

    /// A text that is equal on members that would restore the same state. Nil until a search has succeeded.
    var moment: String? {
        if let digest { return "the snapshot with SHA-256 \(String(decoding: digest.base64, as: UTF8.self))" }
        guard let route else { return nil }
        let last = route.last
        return "revision \(revision(of: route)) (archived up to index \(last.index.rawValue) at \(last.time))"
    }

    private func revision(of route: Route) -> Int64 {
        if case .revision(let revision) = target { revision } else { route.last.revision }
    }

    /// Looks for the moment and verifies its files, unless that is done or has just failed.
    mutating func search() {
        guard moment == nil, MonotonicTime.now() >= searchDue else { return }
        defer { searchDue = .now() + Self.searchPause }
        guard let catalog = Catalog.of(source) else { return verifySnapshot() }
        do throws(ArchiveError) {
            let found = try catalog.route(to: target)
            failure = objection(to: found, in: catalog)
            if failure == nil { route = found }
        } catch {
            failure = "--restore-from: \(error)"
        }
    }

    /// A --restore-to that was left in the settings would give up all that was written since it has acted.
    private func objection(to route: Route, in catalog: Catalog) -> String? {
        guard target != .newest, let later = catalog.successor(of: route, at: revision(of: route)) else {
            return nil
        }
        return "--restore-to has been carried out before, and the cluster has written until "
            + "\(later.last.time) since. Remove it (restore.to=newest in the Helm chart) to get these writes "
            + "back. To give them up, set --restore-from=\(route.folder.shellWord)"
    }

    private mutating func verifySnapshot() {
        failure = "--restore-from: \(source) holds no archive that can be read"
        guard target == .newest else { return }
        do throws(TransferError) {
            (digest, failure) = (try SnapshotTrailer.verify(source) { _ in }, nil)
        } catch {
            failure? += ", and is no file of `snapshot save`: \(error)"
        }
    }

    func run(
        _ bootstrap: Bootstrap, in directory: DataDirectory, compression: ValueCompression?, logger: Logger
    ) throws(BootError) {
        if moment == nil { fatalError("A cluster is to be restored from a moment that was not found.") }
        var plan = RestorePlan(
            source: source, dataDirectory: directory.root, members: bootstrap.founders,
            localID: bootstrap.localID)
        (plan.target, plan.walDirectory, plan.compression) = (target, directory.wal, compression)
        do throws(TransferError) {
            let restore = Restore(plan)
            let report =
                if let route { try restore.run(along: route) } else { try restore.runInPreparedDirectory() }
            logger.info(
                route == nil ? "restored the snapshot" : "restored the archive",
                metadata: [
                    "path": "\(route?.folder ?? source)", "revision": .stringConvertible(report.revision),
                ])
        } catch {
            throw .database("cannot restore \(source): \(error)")
        }
    }
}
