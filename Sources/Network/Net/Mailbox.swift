import Invariants
import Synchronization

/// A bounded queue for messages to one thread. Many threads push, and one drains all elements at once.
///
/// The doorbell is rung only by the first push after a drain. This suffices for every element, because a
/// drain takes all of them. A full mailbox refuses (`push` returns false), and the sender decides what
/// follows: backpressure, `too many requests`, or a closed connection.
///
/// An element may also be *left* without a ring, for a thread that does the owner's work in its place. That
/// thread must then call `drainLeft` or `announce`. Elements are taken in their order either way.
///
/// It is inlinable, so that other modules get a version for their type of element. The generic version asks
/// the runtime for the type of its array at every use, which took 9,000 of the 63,000 instructions of a Put.
@usableFromInline package final class Mailbox<Element: Sendable>: Sendable {
    /// Protects the elements in their order of arrival, and whether the doorbell was rung for them; held for
    /// an append or a swap only.
    @usableFromInline let queue = Mutex<(elements: [Element], isAnnounced: Bool)>(([], false))
    @usableFromInline let doorbell: Doorbell
    @usableFromInline let capacity: Int

    /// A queue of at most `capacity` elements whose reader waits at `doorbell`.
    package init(doorbell: Doorbell, capacity: Int) {
        invariant(
            capacity > 0, "A mailbox was made with a capacity of \(capacity), so it could hold no message.")
        self.doorbell = doorbell
        self.capacity = capacity
    }

    /// Appends one element; false when the mailbox is full.
    @inlinable @discardableResult
    package func push(_ element: Element, below limit: Int = .max) -> Bool {
        let wasAnnounced: Bool? = queue.withLock { queue in
            guard queue.elements.count < min(capacity, limit) else { return nil }
            queue.elements.append(element)
            return exchange(&queue.isAnnounced, with: true)
        }
        if wasAnnounced == false { doorbell.ring() }
        return wasAnnounced != nil
    }

    /// Whether the queue is empty. Another thread may push at any time.
    @inlinable package var isEmpty: Bool { queue.withLock { $0.elements.isEmpty } }

    /// Appends all elements in their order, or none when they do not fit.
    @inlinable @discardableResult
    package func push(contentsOf batch: [Element]) -> Bool {
        if batch.isEmpty { return true }
        let wasAnnounced: Bool? = queue.withLock { queue in
            guard queue.elements.count + batch.count <= capacity else { return nil }
            queue.elements.append(contentsOf: batch)
            return exchange(&queue.isAnnounced, with: true)
        }
        if wasAnnounced == false { doorbell.ring() }
        return wasAnnounced != nil
    }

    /// Swaps everything queued into `batch`, which must be empty; its storage becomes the next queue's,
    /// so that a steady flow allocates nothing. One reader at a time.
    @inlinable package func drain(into batch: inout [Element]) {
        invariant(
            batch.isEmpty,
            "The batch still has messages of the last time, which would be put back into the mailbox.")
        queue.withLock { queue in
            swap(&queue.elements, &batch)
            queue.isAnnounced = false
        }
    }

    /// Appends one element without a ring; false when the mailbox is full.
    @inlinable package func leave(_ element: Element) -> Bool {
        queue.withLock { queue in
            guard queue.elements.count < capacity else { return false }
            queue.elements.append(element)
            return true
        }
    }

    /// Whether there are elements for which the owner does not come.
    @inlinable package var hasLeft: Bool { queue.withLock { !$0.elements.isEmpty && !$0.isAnnounced } }

    /// As `drain` if all elements were left. Otherwise it takes nothing, because the owner comes for them.
    @inlinable package func drainLeft(into batch: inout [Element]) {
        invariant(
            batch.isEmpty,
            "The batch still has messages of the last time, which would be put back into the mailbox.")
        queue.withLock { queue in if !queue.isAnnounced { swap(&queue.elements, &batch) } }
    }

    /// Calls the owner for the elements that were left, if there are any.
    @inlinable package func announce() {
        let wasAnnounced: Bool? = queue.withLock { queue in
            if queue.elements.isEmpty { return nil }
            return exchange(&queue.isAnnounced, with: true)
        }
        if wasAnnounced == false { doorbell.ring() }
    }
}
