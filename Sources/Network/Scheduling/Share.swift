import Invariants

/// What all connections of one client hold on one event loop.
package final class ClientShare {
    package let number: Int
    package fileprivate(set) var held = Tally()

    package init(number: Int) { self.number = number }
}

/// One connection as the `Scheduler` sees it: what it holds, what it waits for, and whose it is.
package final class Share {
    package let scheduler: Scheduler
    package let number: Int
    package private(set) var client: ClientShare
    package private(set) var held = Tally()
    package private(set) var reservations = Tally()
    /// The number of its tasks in each queue.
    package internal(set) var waiting = Tally()
    /// The part of its `answers` that unread events and backups held at the last tick, while memory is short.
    package var eventBytes = 0

    package init(_ scheduler: Scheduler, number: Int, client: ClientShare) {
        invariant(number > 0, "A connection has the number \(number), which is not positive.")
        self.scheduler = scheduler
        self.number = number
        self.client = client
    }

    package var lane: Lane { Lane(client: client.number, part: number) }

    /// Makes the connection, with all that it holds, count for another client.
    package func move(to other: ClientShare) {
        for resource in Resource.allCases {
            client.held[resource] -= held[resource]
            other.held[resource] += held[resource]
        }
        client = other
    }

    /// Whether the amount may be reserved at once, without a task. That must not overtake earlier tasks.
    package func admits(_ amount: Int, of resource: Resource) -> Bool {
        if resource == .largeRequests, held[resource] + amount <= scheduler.limits.connectionFloorBytes {
            return true
        }
        let passesOthers = resource.isFreedByReading || resource == .log && amount == 0
        return (passesOthers ? waiting[resource] : scheduler.waiting[resource]) == 0
            && scheduler.hasRoom(for: amount, of: resource)
            && hasRoom(for: amount, of: resource)
    }

    /// False if its client has to read before the connection may hold so much more.
    func hasRoom(for amount: Int, of resource: Resource) -> Bool {
        guard resource.isFreedByReading else { return true }
        if resource == .answers { return hasRoom(forAnswer: amount) }
        return held[resource] < scheduler.limits.connectionFloorBytes
            || scheduler.held[resource] + amount <= scheduler.limits.room(for: resource)
            || resource == .smallEvents && hasRoom(forAnswer: amount)
    }

    /// Whether the connection may hold so many bytes of answers more. If not, its client has to read first.
    package func hasRoom(forAnswer bytes: Int) -> Bool {
        held[.answers] < scheduler.limits.connectionFloorBytes || bytes <= scheduler.freeAnswerBytes
            || client.held[.answers] < scheduler.limits.clientFloorBytes
    }

    /// Whether it is below its floor but for events. Its client may need another answer before it reads them.
    package var holdsOnlyEvents: Bool { held[.answers] - eventBytes < scheduler.limits.connectionFloorBytes }

    func add(_ amount: Int, reservations count: Int, of resource: Resource) {
        held[resource] += amount
        client.held[resource] += amount
        scheduler.held[resource] += amount
        reservations[resource] += count
        scheduler.reservations[resource] += count
        guard amount < 0 || count < 0 else { return }
        invariant(held[resource] >= 0, "A connection has released more of \(resource) than it held.")
        guard resource.isFreedByReading else { return scheduler.review(resource) }
        // Other connections go on when their own clients read, or at the next tick. Otherwise each answer
        // would cause a walk over all connections that do not read.
        if waiting[resource] > 0 { scheduler.review(resource) }
        guard resource == .answers else { return }
        if waiting[.largeRequests] > 0 { scheduler.review(.largeRequests) }
        if waiting[.worker] > 0 { scheduler.review(.worker) }
    }
}
