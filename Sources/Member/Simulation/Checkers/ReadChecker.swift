import Raft
import Replication

/// Checks that a leader allows a read only when a majority has responded to a heartbeat since the request
/// came. The follower that asks counts if it is a voter that has asked in the leader's term, and was whole. A
/// client would notice the lack only if the leader were deposed at that very moment.
struct ReadChecker {
    private struct Request {
        var time: Int
        var voterCount: Int
        /// The term that the follower has named. For a read of the leader itself, the term that it led.
        var term: Term?
        /// What the leader had told its followers to be durable, and so has to show.
        var told: EntryID
    }

    /// The number of heartbeat responses so far. It serves as the time.
    private var responseCount = 0
    private var told = EntryID.zero
    private var lastResponses: [MemberID: Int] = [:]
    /// As each request first came, by its context or its token.
    private var requests: [[UInt8]: Request] = [:]
    private var ownRequests: [UInt64: Request] = [:]

    mutating func noteArrival(of message: Message, voterCount: @autoclosure () -> Int) {
        switch message.payload {
        case .readIndex(let context) where requests[context] == nil:
            requests[context] = Request(
                time: responseCount, voterCount: voterCount(), term: message.remarks.askerTerm, told: told)
        case .readIndex(let context) where message.remarks.askerTerm != nil:
            requests[context]?.term = message.remarks.askerTerm
        case .heartbeatResponse:
            responseCount += 1
            lastResponses[message.from] = responseCount
        default: break
        }
    }

    /// An event loop of the member asks. The lease of a leader rests on these reads.
    mutating func noteOwnRequest(
        _ token: UInt64, of subject: ReadSubject, _ status: Node.Status, voterCount: Int
    ) {
        guard ownRequests[token] == nil else { return }
        let term = status.role == .leader ? status.term : nil
        ownRequests[token] = Request(
            time: responseCount, voterCount: voterCount, term: term, told: subject == .keys ? told : .zero)
    }

    /// What is wrong with this message of the member, or nil.
    mutating func verdict(on message: Message, _ status: Node.Status, voters: @autoclosure () -> [MemberID])
        -> String?
    {
        if let index = message.remarks.durable { told = EntryID(term: message.term, index: index) }
        if status.healing != nil, message.remarks.askerTerm != nil {
            return "\(message.from.hex) heals, and confirms a term"
        }
        guard case .readIndexResponse(let index, let context) = message.payload,
            let request = requests[context]
        else { return nil }
        if request.term == nil, index > status.committed {
            return "leader \(message.from.hex) gives etcd a read index that is not committed"
        }
        let hasAskerResponded = lastResponses[message.to] ?? 0 > request.time
        let askerCounts = request.term == message.term && voters().contains(message.to) && !hasAskerResponded
        let point = EntryID(term: message.term, index: index)
        return verdict(on: request, at: point, besides: askerCounts ? 2 : 1, voterCount: voters().count)
    }

    /// What is wrong with a read that the member allows itself, or nil.
    func verdict(on read: ReadState, _ status: Node.Status, voterCount: Int) -> String? {
        if read.index > status.committed { return "a reader waits for an index that is not committed" }
        guard let request = ownRequests[read.token], status.role == .leader, request.term == status.term
        else { return nil }
        let point = EntryID(term: status.term, index: read.index)
        return verdict(on: request, at: point, besides: 1, voterCount: voterCount)
    }

    private func verdict(on request: Request, at point: EntryID, besides known: Int, voterCount: Int)
        -> String?
    {
        if point.term == request.told.term, point.index < request.told.index {
            return "a leader allows a read that misses what a follower may have committed"
        }
        let confirming = known + lastResponses.values.count { $0 > request.time }
        guard confirming <= min(request.voterCount, voterCount) / 2 else { return nil }
        return "a leader allows a read that only \(confirming) of the voters have confirmed"
    }
}
