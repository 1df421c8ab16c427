import Net
import Synchronization
import Terminal

/// A `ChildProcess` for which a task waits.
enum Subprocess {
    /// Runs it to its end, and answers its status; 128 and more: the signal that ended it. `variables` are
    /// added to ours, as `NAME=value`. If the task is cancelled, the program has a second to end.
    static func run(_ arguments: [[UInt8]], variables: [[UInt8]]) async throws(Exit) -> Int32 {
        let child: ChildProcess
        do throws(Failure) { child = try ChildProcess(arguments, variables: variables) } catch {
            throw Exit(.error, error.description)
        }
        let ending = Mutex<Task<Void, Never>?>(nil)
        let status = await withTaskCancellationHandler {
            await onThread { child.wait() }
        } onCancel: {
            ending.withLock {
                $0 = Task { await onThread { ProcessFamily(of: [child.id]).end(within: .seconds(1)) } }
            }
        }
        // What the program has started may outlive it.
        await ending.withLock { $0 }?.value
        return status
    }

    /// A task that blocks would keep another from renewing a lease.
    static func onThread<Value: Sendable>(_ body: @escaping @Sendable () -> Value) async -> Value {
        await withCheckedContinuation { continuation in
            do throws(NetError) {
                _ = try Thread(name: "wait") { continuation.resume(returning: body()) }
            } catch {
                continuation.resume(returning: body())
            }
        }
    }
}
