import Net
import Terminal

/// A `ChildProcess` for which a task waits.
enum Subprocess {
    /// Runs it to its end, and answers its status; 128 and more: the signal that ended it. `variables` are
    /// added to ours, as `NAME=value`.
    static func run(_ arguments: [[UInt8]], variables: [[UInt8]]) async throws(Exit) -> Int32 {
        let child: ChildProcess
        do throws(Failure) { child = try ChildProcess(arguments, variables: variables) } catch {
            throw Exit(.error, error.description)
        }
        return await withCheckedContinuation { continuation in
            // A thread, because a task that waits would keep another from renewing a lease.
            do throws(NetError) {
                _ = try Thread(name: "wait") { continuation.resume(returning: child.wait()) }
            } catch {
                continuation.resume(returning: child.wait())
            }
        }
    }
}
