/// The limits by which one event loop shares its time and memory. Every positive value works, so the
/// simulation can take the long paths with tiny data. docs/operating/limits.md tells operators of them.
package struct ServingLimits: Sendable {
    // Time, as `Cost`.

    /// The work of one turn, after which the next client goes on.
    package var turnCost = 1 << 20
    /// The work of each queue in one pass: about 2 ms. After it the loop serves its sockets.
    package var passCost = 4 << 20
    /// A background thread checks a request with more fields. It is at most 4096.
    package var requestFieldsMax = 4096

    // Memory.

    /// This loop's part of --max-inflight-bytes, which `room(for:)` divides.
    package var budgetBytes = 64 << 20
    /// A larger request is received only when its memory is reserved. Others have arrived before anything is
    /// known of them.
    package var unreservedRequestBytesMax = 16 << 10
    /// The requests of one client that wait for room for their answers. Further ones are refused.
    package var waitingBytesMax = 64 << 20
    /// A client or a connection that holds less gets its next answer although the room is used up, and a
    /// connection also sends requests up to its floor. So those that are slow cannot stop the others.
    package var clientFloorBytes = 1 << 20
    package var connectionFloorBytes = 64 << 10
    /// A stream may always have so much unread. That is about what the stream itself takes.
    package var streamFloorBytes = 1 << 10

    // What a call reserves for its answer.

    /// A read copies at most so many bytes of pairs ahead of its client.
    package var readAnswerBytes = 64 << 10
    /// The same for the pairs in the answer to a write.
    package var writeAnswerBytes = 16 << 10
    /// For an answer that lists nothing, and for the call that holds it.
    package var shortAnswerBytes = 512
    /// For a message that has to be made whole, such as a list of leases.
    package var wholeAnswerBytes = 1 << 20

    // The log.

    /// The entries of clients that are proposed and not answered. Further ones wait.
    package var proposalsMax = 4096
    /// Entries up to this `Cost` are limited by their number only, so that they do not wait behind others.
    package var uncountedEntryCostMax = 1024
    /// The sum of the costs of the other entries. Further ones wait.
    package var proposedCostMax: Int { max(1, budgetBytes / 16) }

    // Watches.

    /// The unread events of a stream. Beyond it only the positions of its watchers are kept.
    package var watchStreamBytesMax = 256 << 10
    /// While a connection has more unread, its streams get events only when they have read all.
    package var watchConnectionBytesMax = 8 << 20
    /// Events that a lagging watcher has to catch up on are sent when so many bytes are gathered.
    package var watchBatchBytes = 64 << 10
    /// Events of this size are not copied for each watcher. A response of up to twice as much is small
    /// (`Resource.smallEvents`).
    package var sharedEventBytesMin = 16 << 10

    package init() {}

    /// The part of the budget for a resource that is memory. The parts add up to the budget.
    package func room(for resource: Resource) -> Int {
        switch resource {
        case .answers: budgetBytes / 8 * 3
        case .largeRequests: budgetBytes / 4
        case .smallRequests, .waitingRequests: budgetBytes / 8
        case .shortAnswers, .smallEvents: budgetBytes / 16
        case .log, .worker, .time: 0
        }
    }

    /// The amount of `Resource.log` for an entry of this `Cost`.
    package func countedCost(ofEntry cost: Int) -> Int { cost > uncountedEntryCostMax ? cost : 0 }
}
