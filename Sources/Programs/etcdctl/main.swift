import CMalloc
import Glibc
import Net
import Terminal

/// Ends the program as a command did.
private func run(_ line: [[UInt8]]) async {
    do {
        try await Etcdctl.run(line)
        exit(0)
    } catch {
        end(Exit(error))
    }
}

LockKeeper.keepIfAsked(Etcdctl.arguments())

// By itself glibc raises these bounds to 32 and 64 MiB. A task moves from thread to thread, and the arena of
// each would then keep the memory of a large decoded response.
mallopt(M_MMAP_THRESHOLD, 4 << 20)
mallopt(M_TRIM_THRESHOLD, 8 << 20)

// The main thread takes the signals; the tasks of the command run on others. (A main thread that ends, as it
// does behind a top-level `await`, costs a static program 6 ms: its stack is unwound.)
Interruption.begin()
do throws(NetError) {
    // Where no thread can be started, the runtime of tasks would try for ever and say nothing.
    try Thread(name: "start") { Task.detached { await run(Etcdctl.arguments()) } }.detach()
} catch {
    end(Exit(.error, "cannot start a thread: \(error). Check the limit of processes and the seccomp profile"))
}
Interruption.watch()
