import CPlatform
import Glibc
import Net
import Synchronization
import Terminal

/// The process between `etcdctl lock` and its command, which ends the command and all its workers with the
/// lock. It is this program once more.
///
/// Its standard input is a socket to etcdctl, which closes when the lock is lost or etcdctl is killed. A
/// worker whose parent has ended becomes its child, and so stays in its family.
enum LockKeeper {
    /// Its first argument. The milliseconds of the grace and the command follow.
    private static let mark = Array("__keep".utf8)

    /// Runs the command under a keeper, as `Subprocess.run` does without one.
    static func run(_ command: [[UInt8]], variables: [[UInt8]], grace: Duration) async throws(Exit) -> Int32 {
        // The keeper may be killed too.
        platform_adopt_orphans()
        let own = unsafe access("/proc/self/exe", X_OK) == 0 ? "/proc/self/exe" : CommandLine.arguments[0]
        let line = [Array(own.utf8), mark, Array("\(Int(grace / .milliseconds(1)))".utf8)] + command
        let (keeper, socket): (ChildProcess, Int32)
        do throws(Failure) { (keeper, socket) = try ChildProcess.connected(line, variables: variables) } catch
        {
            throw Exit(.error, error.description)
        }
        defer { close(socket) }
        let (status, failure) = await withTaskCancellationHandler {
            await Subprocess.onThread {
                let failure = ChildProcess.output(of: socket)
                defer { endWorkers(within: grace) }
                return (keeper.wait(), failure)
            }
        } onCancel: {
            shutdown(socket, Int32(SHUT_WR))
        }
        guard failure.isEmpty else { throw Exit(.error, String(decoding: failure, as: UTF8.self)) }
        return status
    }

    /// Returns only if this process is not meant to be a keeper.
    static func keepIfAsked(_ arguments: [[UInt8]]) {
        guard arguments.count > 2, arguments[0] == mark,
            let milliseconds = Int(String(decoding: arguments[1], as: UTF8.self))
        else { return }
        // A signal to the process group is for the command to handle.
        var all = sigset_t()
        unsafe sigfillset(&all)
        unsafe sigdelset(&all, SIGTSTP)
        unsafe pthread_sigmask(SIG_BLOCK, &all, nil)
        platform_adopt_orphans()
        do {
            exit(try keep(ChildProcess(Array(arguments[2...])), grace: .milliseconds(milliseconds)))
        } catch {
            let text = "\(error)"
            // The kernel copies the text during the call.
            _ = unsafe write(STDIN_FILENO, text, text.utf8.count)
            exit(1)
        }
    }

    private static func keep(_ command: ChildProcess, grace: Duration) throws(NetError) -> Int32 {
        let ending = Ending()
        try Thread(name: "lock") {
            _ = ChildProcess.output(of: STDIN_FILENO)
            ending.turn.withLock { _ in ProcessFamily(of: [getpid(), command.id]).end(within: grace) }
        }.detach()
        let status = command.wait(reapingOthers: true)
        ending.turn.withLock { _ in endWorkers(within: grace) }
        return status
    }

    /// Keeps the keeper from exiting while it ends the family.
    private final class Ending: Sendable { let turn = Mutex(()) }

    /// A command that has ended by itself may have been there to start a daemon.
    private static func endWorkers(within grace: Duration) {
        var family = ProcessFamily(of: [getpid()])
        family.sparesDaemons = true
        family.end(within: grace)
    }
}
