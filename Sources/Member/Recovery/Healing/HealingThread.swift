import Backend
import Glibc
import Invariants
import Journal
import Logging
import Net
import Raft
import Store
import Synchronization
import Telemetry

/// What a running member does when its database or its log is found damaged: it leaves a mark and starts
/// again in the same process. That start rebuilds the database (`DatabaseRebuilder`), or replaces the log
/// (`PromiseFile`).
///
/// To the files, the clients and the other members this is a crash, which loses nothing. The thread that has
/// found the damage never goes on, so nothing that depends on it is answered, stored or sent. But while
/// nothing could give the database back, the member serves on, and that thread gets an error.
package final class HealingThread: Sendable {
    package enum Damage {
        case log(reason: String, Promises?)
        /// What a healing member has kept is not the state of its cluster.
        case state(reason: String)
        /// The member cannot go on with its database, even if no majority of the others runs.
        case database(reason: String)

        /// Makes the next start heal it. The member must not promise anything more until then.
        package func mark(in directory: DataDirectory, of identity: LogMetadata, on disk: any Disk)
            throws(BootError)
        {
            switch self {
            case .log(_, let promises):
                try PromiseFile.markLog(in: directory, of: identity, promises: promises, on: disk)
            case .state: try PromiseFile.markState(in: directory, of: identity, on: disk)
            case .database(let reason): DamageMark(in: directory).set(reason: reason, isUsable: false)
            }
        }
    }

    private let directory: DataDirectory
    private let identity: LogMetadata
    private let fatal: FatalError
    private let bell: Doorbell
    private let damage = Mutex<Damage?>(nil)
    private let mayRestart: Atomic<Bool>
    /// True while the database is known to be damaged, and nothing can replace it.
    private let isUnrepairable = Atomic(false)
    /// Asks the peers whether they have all of this member's data, and can do without it for a while.
    package let isCovered = StoredCallback<@Sendable () -> Bool>()

    /// How often a member with a damaged database looks for a way to repair it.
    private static let retryInterval = Duration.seconds(3)

    /// Unless it `mayRestart` the member ends instead, with status 1.
    package init(directory: DataDirectory, identity: LogMetadata, mayRestart: Bool, fatal: FatalError)
        throws(NetError)
    {
        self.directory = directory
        self.identity = identity
        self.fatal = fatal
        self.mayRestart = Atomic(mayRestart)
        bell = try Doorbell()
    }

    /// Has a thread of its own, because the new program would inherit the low priority of some others.
    package func watch(_ environment: Environment) throws(NetError) {
        // The start has just looked for a repair of the damage that it has met.
        isUnrepairable.store(environment.damage != nil, ordering: .releasing)
        let thread = try Thread(name: "healing") { [self] in
            var tried: [EntryID]?
            while true {
                _ = bell.wait(timeout: environment.damage == nil ? nil : Self.retryInterval)
                if let found = damage.withLock({ $0 }) { heal(found) }
                if let error = environment.damage { repair(error, &tried) } else { tried = nil }
                isUnrepairable.store(tried != nil, ordering: .releasing)
            }
        }
        thread.detach()
        environment.onDamage { [self] _ in
            while !isUnrepairable.load(ordering: .acquiring), environment.damage != nil {
                bell.ring()
                Thread.pause(for: .milliseconds(1))
            }
        }
    }

    /// Returns if nothing can give the database back. `tried` are the snapshots that were found not to, which
    /// takes a reading of the whole WAL.
    private func repair(_ error: BackendError, _ tried: inout [EntryID]?) {
        let (logger, snapshots) = (
            fatal.logger, (try? SnapshotDirectory(directory.snapshots).snapshots()) ?? []
        )
        if isCovered.body?() == true
            || snapshots != tried && DirectoryRecovery(existing: directory, logger: logger).canRebuild
        {
            DamageMark(in: directory).set(reason: "\(error)")
            restartToRebuild("\(error)")
        }
        guard exchange(&tried, with: snapshots) == nil else { return }
        logger.error(
            "the database is damaged, and nothing can replace it; the member serves the rest",
            metadata: ["path": "\(directory.database)", "error": "\(error)"])
    }

    private func restartToRebuild(_ reason: String) -> Never {
        restart(
            "the database is damaged; the member starts again to rebuild it",
            ["path": "\(directory.database)", "error": "\(reason)"])
        fatal("\(reason). Start the member again, which rebuilds the database")
    }

    package func found(_ found: Damage) -> Never {
        damage.withLock { $0 = $0 ?? found }
        bell.ring()
        while true { pause() }
    }

    /// Has to be called when the member begins to stop.
    package func forbidRestart() { mayRestart.store(false, ordering: .releasing) }

    private func heal(_ damage: Damage) -> Never {
        switch damage {
        case .state(let reason):
            mark(damage, reason)
            restart(
                "the data is not that of the cluster; the member starts again to get all from the others",
                ["path": "\(directory.database)", "error": "\(reason)"])
            fatal("\(reason). Start the member again, which gets all from the others")
        case .database(let reason):
            mark(damage, reason)
            restartToRebuild(reason)
        case .log(let reason, _):
            mark(damage, reason)
            restart(
                "the log is damaged; the member starts again to heal from the others",
                ["path": "\(directory.wal)", "error": "\(reason)"])
            fatal("\(reason). Start the member again, which heals from the others")
        }
    }

    private func mark(_ damage: Damage, _ reason: String) {
        do { try damage.mark(in: directory, of: identity, on: SystemDisk()) } catch {
            fatal("\(reason). The member cannot heal: \(error)")
        }
    }

    /// Returns only if that is forbidden, or the program is no longer in its place.
    private func restart(_ message: Logger.Message, _ metadata: Logger.Metadata) {
        guard mayRestart.load(ordering: .acquiring) else { return }
        fatal.logger.error(message, metadata: metadata)
        fatal.flush()
        // By its own name, which the process would lose otherwise. A signal that has begun the stop meanwhile
        // would be lost too.
        guard let program = unsafe realpath("/proc/self/exe", nil), mayRestart.load(ordering: .acquiring)
        else { return }
        unsafe execv(program, CommandLine.unsafeArgv)
    }
}
