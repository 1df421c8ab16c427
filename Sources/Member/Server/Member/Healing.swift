import Backend
import Glibc
import Journal
import Logging
import MemberCore
import Net
import Raft
import Store
import Synchronization

/// What a running member does when its database or its log is found damaged: it leaves a mark and starts
/// again in the same process. That start rebuilds the database (`DatabaseRebuilder`), or replaces the log
/// (`PromiseFile`).
///
/// To the files, the clients and the other members this is a crash, which loses nothing. The thread that has
/// found the damage never goes on, so nothing that depends on it is answered, stored or sent.
final class Healing: Sendable {
    enum Damage {
        case database(BackendError)
        case log(reason: String, Promises?)
        /// What a healing member has kept is not the state of its cluster.
        case state(reason: String)
    }

    private let directory: DataDirectory
    private let identity: LogMetadata
    private let fatal: FatalError
    private let bell: Doorbell
    private let damage = Mutex<Damage?>(nil)
    private let mayRestart: Atomic<Bool>

    /// Unless it `mayRestart` the member ends instead, with status 1.
    init(directory: DataDirectory, identity: LogMetadata, mayRestart: Bool, fatal: FatalError)
        throws(NetError)
    {
        self.directory = directory
        self.identity = identity
        self.fatal = fatal
        self.mayRestart = Atomic(mayRestart)
        bell = try Doorbell()
    }

    /// Has a thread of its own, because the new program would inherit the low priority of some others.
    func watch(_ environment: Environment) throws(NetError) {
        let thread = try Thread(name: "healing") { [self] in
            while true {
                bell.wait()
                if let found = damage.withLock({ $0 }) { heal(found) }
            }
        }
        thread.detach()
        environment.onDamage { [self] error in found(.database(error)) }
    }

    func found(_ found: Damage) -> Never {
        damage.withLock { $0 = $0 ?? found }
        bell.ring()
        while true { pause() }
    }

    /// Whether the member is healing, and has kept a state from before that could be the wrong one.
    var hasKeptState: Bool {
        (try? PromiseFile(.healing, in: directory, on: SystemDisk()).read())?.hasDiscarded == false
    }

    /// Has to be called when the member begins to stop.
    func forbidRestart() { mayRestart.store(false, ordering: .releasing) }

    private func heal(_ damage: Damage) -> Never {
        switch damage {
        case .database(let error):
            DamageMark(in: directory).set(reason: "\(error)")
            restart(
                "the database is damaged; the member starts again to rebuild it",
                ["path": "\(directory.database)", "error": "\(error)"])
            fatal("\(error). Start the member again, which rebuilds the database")
        case .state(let reason):
            mark(reason) { try PromiseFile.markState(in: directory, of: identity, on: SystemDisk()) }
            restart(
                "the data is not that of the cluster; the member starts again to get all from the others",
                ["path": "\(directory.database)", "error": "\(reason)"])
            fatal("\(reason). Start the member again, which gets all from the others")
        case .log(let reason, let promises):
            mark(reason) {
                try PromiseFile.markLog(in: directory, of: identity, promises: promises, on: SystemDisk())
            }
            restart(
                "the log is damaged; the member starts again to heal from the others",
                ["path": "\(directory.wal)", "error": "\(reason)"])
            fatal("\(reason). Start the member again, which heals from the others")
        }
    }

    private func mark(_ reason: String, _ write: () throws -> Void) {
        do { try write() } catch { fatal("\(reason). The member cannot heal: \(error)") }
    }

    /// Returns only if that is forbidden, or the program is no longer in its place.
    private func restart(_ message: Logger.Message, _ metadata: Logger.Metadata) {
        guard mayRestart.load(ordering: .acquiring) else { return }
        fatal.log.logger.error(message, metadata: metadata)
        fatal.log.flush()
        // By its own name, which the process would lose otherwise.
        guard let program = unsafe realpath("/proc/self/exe", nil) else { return }
        unsafe execv(program, CommandLine.unsafeArgv)
    }
}
