import MemberCore
import Net

/// The thread of the `ReplicaWorker`. It makes a turn whenever its doorbell rings, and at every tick.
struct ReplicaThread {
    let worker: SharedWorker<ReplicaDriver>
    let bell: Doorbell
    let tickInterval: Duration

    /// Runs until `stop` arrives.
    func run() {
        worker.work { $0.begin() }
        var nextTick = MonotonicTime.now() + tickInterval
        var isStopping = false
        while !isStopping {
            let now = MonotonicTime.now()
            let isTick = now >= nextTick
            let late = now - nextTick
            if isTick {
                // After a delay the thread makes one tick only: time in which it did not run must not cause
                // an election.
                nextTick = max(nextTick + tickInterval, now)
            } else {
                bell.wait(timeout: nextTick - now)
            }
            isStopping = worker.work { driver in
                driver.turn(tickLate: isTick ? late : nil)
                return driver.worker.isStopping
            }
        }
    }
}
