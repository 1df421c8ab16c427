import Net
import Scheduling
import Services
import Synchronization

/// The work that waits for a pool of threads. Clients take turns, so that many logins of one do not make
/// those of another time out. Equal checks that wait in one lane are done once, because many instances of one
/// program tend to log in together.
package final class WorkPool: Sendable {
    private struct Job: Hashable {
        let work: SlowWork
        let lane: Lane
        /// The id of the request if the work cannot be shared: each hash needs its own salt.
        let owner: UInt64?
    }

    private struct State {
        var order = FairQueue<Job>()
        var requests: [Job: [(id: UInt64, deadline: MonotonicTime)]] = [:]
        var count = 0
        var isStopped = false
    }

    /// One for each thread of the pool.
    package let bells: [Doorbell]
    private let capacity: Int
    private let state = Mutex(State())

    package init(bells: [Doorbell], capacity: Int) {
        self.bells = bells
        self.capacity = capacity
    }

    /// Returns false if the queue is full; the second half of it is only for lanes in which nothing waits.
    /// The work is not begun after `deadline`.
    package func add(_ work: SlowWork, for id: UInt64, in lane: Lane, deadline: MonotonicTime) -> Bool {
        let owner: UInt64? = if case .hash = work { id } else { nil }
        let job = Job(work: work, lane: lane, owner: owner)
        let isAdded = state.withLock { state in
            guard state.count < (state.order.contains(lane) ? capacity / 2 : capacity) else { return false }
            if state.requests[job] == nil { state.order.append(job, to: lane) }
            state.requests[job, default: []].append((id, deadline))
            state.count += 1
            return true
        }
        for bell in bells { bell.ring() }
        return isAdded
    }

    /// Returns the next work, with the requests that it answers. The work is nil if they are all overdue.
    package func next(at now: MonotonicTime) -> (ids: [UInt64], work: SlowWork?)? {
        state.withLock { state in
            guard let job = state.order.popFirst() else { return nil }
            let requests = state.requests.removeValue(forKey: job) ?? []
            state.count -= requests.count
            return (requests.map(\.id), requests.contains { now < $0.deadline } ? job.work : nil)
        }
    }

    /// The thread `index` of the pool. It runs until `stop` is called.
    package func run(_ index: Int, _ switchboard: Switchboard) {
        while !state.withLock({ $0.isStopped }) {
            let began = MonotonicTime.now()
            guard let (ids, work) = next(at: began) else {
                bells[index].wait()
                continue
            }
            let result = work?.perform()
            let share = (MonotonicTime.now() - began) / ids.count
            for id in ids {
                if result != nil { switchboard.tell(waiterOf: id, .spent(id, share)) }
                switchboard.tell(waiterOf: id, .worked(id, result ?? .overdue))
            }
        }
    }

    package func stop() {
        state.withLock { $0.isStopped = true }
        for bell in bells { bell.ring() }
    }
}
