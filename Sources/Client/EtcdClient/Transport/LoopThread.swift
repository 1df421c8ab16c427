import Glibc
import HTTP
import Invariants
import Net
import Synchronization

/// The thread on which every client of this process speaks with its servers, begun by the first of them: an
/// event loop that also runs the jobs of actors.
///
/// An actor that names it as its executor owns connections, timers and calls as a thread of the daemon would,
/// and the compiler holds everybody else off.
final class LoopThread: SerialExecutor, TaskExecutor {
    /// Everything here belongs to the thread.
    final class Equipment {
        let loop: EventLoop
        let connector: Connector

        fileprivate init(_ doorbell: Doorbell) throws(NetError) {
            loop = try EventLoop(doorbell: doorbell)
            connector = Connector(loop: loop, budget: ConnectionBudget(limit: LoopThread.connectionsMax))
        }
    }

    /// Carries the equipment to the thread that is made for it, and to the actors whose jobs run there.
    // Read by those two only: neither ever runs anywhere else.
    private struct Confined: @unchecked Sendable {
        let equipment: Equipment
    }

    /// More are refused with `too many open files`, as by the kernel.
    private static let connectionsMax = 100_000
    /// Jobs that wait for the thread; more are a mistake of this library.
    private static let jobsMax = 1 << 24

    /// Nil when the system gives no thread or descriptors.
    private static let running = Result { () throws(NetError) in try LoopThread() }

    static func shared() throws(NetError) -> LoopThread { try running.get() }

    private let jobs: Mailbox<UnownedJob>
    private let confined: Confined
    /// 0 before the thread runs.
    private let threadID = Atomic<UInt>(0)

    private init() throws(NetError) {
        let doorbell = try Doorbell()
        let jobs = Mailbox<UnownedJob>(doorbell: doorbell, capacity: Self.jobsMax)
        let confined = Confined(equipment: try Equipment(doorbell))
        self.jobs = jobs
        self.confined = confined
        // Nobody joins it: it ends with the process, as this object does.
        _ = try Thread(name: "etcd-client") { [self] in run() }
    }

    private func run() {
        let loop = confined.equipment.loop
        let executor = unsafe asUnownedSerialExecutor()
        threadID.store(UInt(pthread_self()), ordering: .releasing)
        var batch: [UnownedJob] = []
        loop.onWake { [jobs] in
            jobs.drain(into: &batch)
            for job in batch { unsafe job.runSynchronously(on: executor) }
            batch.removeAll(keepingCapacity: true)
        }
        loop.run()
    }

    func enqueue(_ job: consuming ExecutorJob) {
        let isTaken = jobs.push(UnownedJob(job))
        invariant(
            isTaken,
            "The queue of the client's thread is full, although each call adds a bounded number of jobs.")
    }

    /// For the actors whose jobs run here.
    var equipment: Equipment {
        invariant(
            threadID.load(ordering: .acquiring) == UInt(pthread_self()),
            "The client's connections were used on another thread than their own.")
        return confined.equipment
    }
}
