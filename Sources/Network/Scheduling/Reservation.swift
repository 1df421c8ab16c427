import Invariants

/// What the clients of an event loop compete for.
package enum Resource: Int, CaseIterable, Sendable {
    /// Places among the proposed entries. The amount is their `Cost`.
    case log
    /// Bytes of answers that are unread, or about to be made.
    case answers
    /// Bytes for answers that list nothing, such as that of a Put, until they are read. They are counted
    /// apart, so that a write does not wait behind the large answers of its connection.
    case shortAnswers
    /// Bytes of requests above `ServingLimits.unreservedRequestBytesMax`, until they are answered.
    case largeRequests
    /// The loop's one place in the pool of background threads. The amount is the size of the answer that the
    /// job makes, if it makes one.
    case worker
    /// A turn on the event loop.
    case time

    // No task waits for the following ones. Requests have arrived, and are limited by reading no more.

    /// Bytes of small watch responses for which `answers` had no room. So a stream that is read goes on
    /// beside others that are not. Once they are queued, they count as `answers` too.
    case smallEvents
    /// Bytes of the other requests, while they wait for the log, a ReadIndex or a background thread.
    case smallRequests
    /// Bytes of requests that wait for room: whole ones for that of their answers, and the beginnings of
    /// large ones for that of their rest.
    case waitingRequests

    /// Whether a connection gives it back when its client reads.
    var isFreedByReading: Bool { self == .answers || self == .shortAnswers || self == .smallEvents }
}

/// A number for each resource.
package struct Tally: Sendable {
    private var numbers = InlineArray<9, Int>(repeating: 0)

    package internal(set) subscript(resource: Resource) -> Int {
        get { numbers[resource.rawValue] }
        set { numbers[resource.rawValue] = newValue }
    }

    /// The requests that are being received, or wait for something that ends without their client.
    package var requestBytes: Int { self[.smallRequests] + self[.largeRequests] }

    /// The sum over the resources that are memory.
    package var bytes: Int {
        requestBytes + self[.waitingRequests] + self[.answers] + self[.shortAnswers]
    }
}

/// An amount of a resource that a connection holds. It cannot be copied, and its end gives the amount back,
/// so nothing is released twice or never.
package struct Reservation: ~Copyable {
    private let share: Share
    package let resource: Resource
    package private(set) var amount: Int

    /// Takes the amount without asking. It is for what `Share.admits` has just allowed, and for bytes that
    /// have arrived.
    package init(_ amount: Int, of resource: Resource, for share: Share) {
        invariant(amount >= 0, "The negative amount \(amount) was reserved.")
        self.share = share
        self.resource = resource
        self.amount = amount
        share.add(amount, reservations: 1, of: resource)
    }

    /// Corrects the amount to what is really held.
    package mutating func resize(to amount: Int) {
        invariant(amount >= 0, "A reservation was resized to the negative amount \(amount).")
        if amount != self.amount { share.add(amount - self.amount, reservations: 0, of: resource) }
        self.amount = amount
    }

    deinit { share.add(-amount, reservations: -1, of: resource) }
}
