import Net
import Services

/// A thread that hashes and checks passwords: bcrypt takes 60 ms of a processor for each, on purpose. With
/// the queue `Switchboard.errands` it checks long requests and makes long lists instead.
struct PasswordThread {
    private let index: Int
    private let queue: PasswordQueue
    private let switchboard: Switchboard

    init(index: Int, of queue: PasswordQueue, switchboard: Switchboard) {
        self.index = index
        self.queue = queue
        self.switchboard = switchboard
    }

    /// Runs until told to stop.
    func run() {
        while !queue.isStopped {
            let began = MonotonicTime.now()
            guard let (ids, work) = queue.take(at: began) else {
                queue.bells[index].wait()
                continue
            }
            let result = work.perform()
            let share = (MonotonicTime.now() - began) / ids.count
            for id in ids {
                switchboard.tell(waiterOf: id, .spent(id, share))
                switchboard.tell(waiterOf: id, .worked(id, result))
            }
        }
    }
}
