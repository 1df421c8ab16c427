import Invariants

/// Shares the time and the memory of one event loop, and its way into the log, between clients.
///
/// Whatever cannot be done at once (`Share.admits`) becomes a task in the queue of the resource that it
/// lacks. In each queue clients take turns, and so do the connections of a client. The scheduler has no
/// clock, thread or socket.
package final class Scheduler {
    private struct Entry {
        let task: any ScheduledTask
        let share: Share
        let amount: Int
    }

    /// The resources that have queues, in the order in which a pass serves them.
    private static let queued: [Resource] = [
        .shortAnswers, .answers, .log, .largeRequests, .worker, .time,
    ]

    package let limits: ServingLimits
    /// Makes the event loop run another pass. It must not call the scheduler.
    package var wake: () -> Void = {}
    package internal(set) var held = Tally()
    package internal(set) var reservations = Tally()
    /// The number of tasks in each queue.
    package private(set) var waiting = Tally()
    /// The `Cost` of all turns so far. It wraps.
    package private(set) var totalCost = 0
    /// While this is set the log is paused: its queue stands still, and only so many entries without a cost
    /// may pass it.
    package var logPasses: Int? {
        didSet { review(.log) }
    }
    private var queues = Scheduler.queued.map { _ in FairQueue<Entry>() }
    /// A bit for each queue in which a task may be able to go on.
    private var due = 0
    private var isRunning = false

    package init(_ limits: ServingLimits) {
        invariant(limits.turnCost > 0 && limits.passCost > 0, "The limits leave no time for tasks.")
        invariant(limits.proposalsMax > 0, "The limits leave no place in the log.")
        invariant(limits.connectionFloorBytes > 0, "A connection that holds nothing could wait for ever.")
        self.limits = limits
    }

    package var isLogPaused: Bool { logPasses != nil }
    /// Whether `run` has something to do.
    package var isDue: Bool { due != 0 }
    package var isEmpty: Bool { queues.allSatisfy(\.isEmpty) }
    /// The part of their room that no answer holds. The floors can make it negative.
    package var freeAnswerBytes: Int { limits.room(for: .answers) - held[.answers] }

    /// Queues a task until it is its turn and `amount` of the resource is free.
    package func submit(
        _ task: any ScheduledTask, for share: Share, needing amount: Int = 0, of resource: Resource = .time
    ) {
        invariant(resource.rawValue < queues.count, "No task can wait for \(resource).")
        invariant(share.scheduler === self, "A task was submitted for a connection of another event loop.")
        // These wait until their client reads other streams, so nothing else may stand behind them.
        let isApart = resource == .worker && amount > 0 || task.staysUnread
        let part = isApart ? -share.number : share.number
        queues[resource.rawValue].append(
            Entry(task: task, share: share, amount: amount), to: Lane(client: share.client.number, part: part)
        )
        share.waiting[resource] += 1
        waiting[resource] += 1
        review(resource)
    }

    /// Has the next `run` look at the queue of this resource.
    package func review(_ resource: Resource) {
        guard waiting[resource] > 0, resource != .log || !isLogPaused else { return }
        if due == 0, !isRunning { wake() }
        due |= 1 << resource.rawValue
    }

    /// Has to be called about every 100 ms, to find tasks that have become ready or abandoned.
    package func tick() {
        for resource in Self.queued { review(resource) }
    }

    /// Gives the turns of one pass. `charge` is called after each turn of time.
    package func run(charge: (Share) -> Void = { _ in }) {
        guard isDue else { return }
        invariant(!isRunning, "A task has run the scheduler.")
        isRunning = true
        for resource in Self.queued where due & 1 << resource.rawValue != 0 {
            if serve(resource, charge) { due &= ~(1 << resource.rawValue) }
            queues[resource.rawValue].restoreSkipped()
        }
        isRunning = false
    }

    /// Returns false if the pass was too short for all that can go on.
    private func serve(_ resource: Resource, _ charge: (Share) -> Void) -> Bool {
        let (index, start) = (resource.rawValue, totalCost)
        var present = (client: 0, cost: 0)
        while let (entry, lane) = queues[index].first, resource != .log || !isLogPaused {
            if lane.client != present.client { present = (lane.client, 0) }
            if present.cost == 0, totalCost &- start >= limits.passCost { return false }
            if entry.task.isAbandoned {
                remove(entry, from: lane, resource)
                totalCost &+= Cost.step
                entry.task.drop(isStopping: false)
            } else if !isReady(entry, resource) {
                queues[index].skip(lane)
            } else if hasRoom(for: entry.amount, of: resource) {
                remove(entry, from: lane, resource)
                present.cost = resume(entry, resource, after: present.cost)
                if resource == .time { charge(entry.share) }
                // A client with many short tasks gets as much time as one with a long task.
                if resource == .time, present.cost < limits.turnCost { continue }
                queues[index].endTurn(of: lane.client)
                present.cost = 0
            } else {
                break
            }
        }
        return true
    }

    /// False for a task that waits for its own connection, so that others may overtake it.
    private func isReady(_ entry: Entry, _ resource: Resource) -> Bool {
        let memory = resource == .worker && entry.amount > 0 ? .answers : resource
        let passesEvents = memory == .answers && entry.share.holdsOnlyEvents && !entry.task.staysUnread
        return (passesEvents || entry.share.hasRoom(for: entry.amount, of: memory)) && entry.task.isReady
    }

    /// Whether the loop has so much free. Any amount fits while nothing is held.
    func hasRoom(for amount: Int, of resource: Resource) -> Bool {
        switch resource {
        case .log:
            reservations[.log] < limits.proposalsMax
                && (amount == 0 ? logPasses != 0 : held[.log] < limits.proposedCostMax && !isLogPaused)
        case .largeRequests: held[resource] == 0 || held[resource] + amount <= limits.room(for: resource)
        case .worker: reservations[.worker] == 0
        case .answers, .shortAnswers, .smallEvents, .time, .smallRequests, .waitingRequests: true
        }
    }

    /// Returns the cost of the client's turn, which was `cost` before this task.
    private func resume(_ entry: Entry, _ resource: Resource, after cost: Int) -> Int {
        var turn = Turn(cost: cost, grant: nil)
        if resource != .time { turn.grant = Reservation(entry.amount, of: resource, for: entry.share) }
        var hasMore: Bool
        repeat {
            turn.cost += Cost.step
            hasMore = entry.task.resume(&turn)
        } while hasMore && turn.cost < limits.turnCost
        invariant(turn.cost > cost, "A task has lowered the cost of its turn.")
        totalCost &+= turn.cost - cost
        if hasMore { submit(entry.task, for: entry.share) }
        return turn.cost
    }

    private func remove(_ entry: Entry, from lane: Lane, _ resource: Resource) {
        invariant(entry.share.waiting[resource] > 0, "A task waits for \(resource) without being counted.")
        queues[resource.rawValue].removeFirst(of: lane)
        entry.share.waiting[resource] -= 1
        waiting[resource] -= 1
    }

    /// Drops all tasks, because the member stops. One whose answer is partly sent may submit itself again.
    package func dropAll() {
        invariant(!isRunning, "A task has stopped the scheduler.")
        for resource in Self.queued {
            var dropped: [any ScheduledTask] = []
            while let (entry, lane) = queues[resource.rawValue].first {
                remove(entry, from: lane, resource)
                dropped.append(entry.task)
            }
            for task in dropped { task.drop(isStopping: true) }
        }
    }
}
