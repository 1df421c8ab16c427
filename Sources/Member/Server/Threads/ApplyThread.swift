import MemberCore
import Net

/// The thread of the `ApplyWorker`. It makes a turn whenever its doorbell rings, and then waits while a
/// backlog is at its bound.
struct ApplyThread {
    let worker: SharedWorker<ApplyDriver>
    let switchboard: Switchboard
    let backlogs: Backlogs

    /// Runs until told to stop.
    func run() {
        var isStopping = false
        while !isStopping {
            switchboard.applyBell.wait()
            isStopping = worker.work { driver in
                driver.turn()
                return driver.worker.isStopping
            }
            while let pause = backlogs.pauseOfApply() {
                switchboard.flushBell.ring()
                Thread.pause(for: pause)
            }
        }
    }
}
