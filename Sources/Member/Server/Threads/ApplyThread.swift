import MemberCore
import Net

/// The thread of the `ApplyWorker`. It makes a turn whenever its doorbell rings, and then waits if the flush
/// thread is too far behind.
struct ApplyThread {
    let worker: SharedWorker<ApplyDriver>
    let bell: Doorbell
    let flushing: FlushDemand

    /// Runs until told to stop.
    func run() {
        var isStopping = false
        while !isStopping {
            bell.wait()
            isStopping = worker.work { driver in
                driver.turn()
                return driver.worker.isStopping
            }
            flushing.awaitRoom()
        }
    }
}
