import Drivers
import Net
import Services

/// A thread of a `WorkPool`. One pool hashes and checks passwords, for each of which bcrypt takes 60 ms. The
/// other checks long requests and makes long lists.
struct PoolThread {
    private let index: Int
    private let queue: WorkPool
    private let switchboard: Switchboard

    init(index: Int, of queue: WorkPool, switchboard: Switchboard) {
        self.index = index
        self.queue = queue
        self.switchboard = switchboard
    }

    /// Runs until told to stop.
    func run() {
        while !queue.isStopped {
            let began = MonotonicTime.now()
            guard let (ids, work) = queue.next(at: began) else {
                queue.bells[index].wait()
                continue
            }
            guard let result = work?.perform() else {
                for id in ids { switchboard.tell(waiterOf: id, .worked(id, .overdue)) }
                continue
            }
            let share = (MonotonicTime.now() - began) / ids.count
            for id in ids {
                switchboard.tell(waiterOf: id, .spent(id, share))
                switchboard.tell(waiterOf: id, .worked(id, result))
            }
        }
    }
}
