import Backend
import Glibc
import Logging
import MemberCore
import Net
import Synchronization

/// What a running member does when its database is found damaged: it marks the file and starts again in the
/// same process. That start rebuilds the database (`DatabaseRebuilder`).
///
/// To the files, the clients and the other members this is a crash, which loses nothing. The thread that has
/// found the damage never goes on, so nothing that depends on it is answered, stored or sent.
final class Healing: Sendable {
    private let directory: DataDirectory
    private let fatal: FatalError
    private let bell: Doorbell
    private let damage = Mutex<BackendError?>(nil)
    private let mayRestart: Atomic<Bool>

    /// Unless it `mayRestart` the member ends instead, with status 1.
    init(directory: DataDirectory, mayRestart: Bool, fatal: FatalError) throws(NetError) {
        self.directory = directory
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
        environment.onDamage { [self] error in
            damage.withLock { $0 = $0 ?? error }
            bell.ring()
            while true { pause() }
        }
    }

    /// Has to be called when the member begins to stop.
    func forbidRestart() { mayRestart.store(false, ordering: .releasing) }

    private func heal(_ damage: BackendError) -> Never {
        DamageMark(in: directory).set(reason: "\(damage)")
        if mayRestart.load(ordering: .acquiring) {
            fatal.log.logger.error(
                "the database is damaged; the member starts again to rebuild it",
                metadata: ["path": "\(directory.database)", "error": "\(damage)"])
            fatal.log.flush()
            restart()
        }
        fatal("\(damage). Start the member again, which rebuilds the database")
    }

    /// Returns only if the program is no longer in its place.
    private func restart() {
        // By its own name, which the process would lose otherwise.
        guard let program = unsafe realpath("/proc/self/exe", nil) else { return }
        unsafe execv(program, CommandLine.unsafeArgv)
    }
}
