import Invariants
import Synchronization

/// A bounded queue for messages to one thread. Many threads push, and one drains all elements at once.
///
/// The doorbell is rung only when the queue was empty. This suffices for every element, because a drain takes
/// all of them. A full mailbox refuses (`push` returns false), and the sender decides what follows:
/// backpressure, `too many requests`, or a closed connection.
///
/// It is inlinable, so that other modules get a version for their type of element. The generic version asks
/// the runtime for the type of its array at every use, which took 9,000 of the 63,000 instructions of a Put.
@usableFromInline package final class Mailbox<Element: Sendable>: Sendable {
    /// Protects the elements in their order of arrival; held for an append or a swap only.
    @usableFromInline let elements = Mutex<[Element]>([])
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
        let before: Int? = elements.withLock { queue in
            guard queue.count < min(capacity, limit) else { return nil }
            queue.append(element)
            return queue.count - 1
        }
        if before == 0 { doorbell.ring() }
        return before != nil
    }

    /// Whether the queue is empty. Another thread may push at any time.
    @inlinable package var isEmpty: Bool { elements.withLock { $0.isEmpty } }

    /// Appends all elements in their order, or none when they do not fit.
    @inlinable @discardableResult
    package func push(contentsOf batch: [Element]) -> Bool {
        if batch.isEmpty { return true }
        let before: Int? = elements.withLock { queue in
            guard queue.count + batch.count <= capacity else { return nil }
            queue.append(contentsOf: batch)
            return queue.count - batch.count
        }
        if before == 0 { doorbell.ring() }
        return before != nil
    }

    /// Swaps everything queued into `batch`, which must be empty; its storage becomes the next queue's,
    /// so that a steady flow allocates nothing. One reader at a time.
    @inlinable package func drain(into batch: inout [Element]) {
        invariant(
            batch.isEmpty,
            "The batch still has messages of the last time, which would be put back into the mailbox.")
        elements.withLock { queue in swap(&queue, &batch) }
    }
}
