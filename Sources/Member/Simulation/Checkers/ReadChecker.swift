import Raft

/// Checks that a leader allows the read of a follower only when a majority has responded to a heartbeat since
/// the request came. The follower itself counts if it is a voter that has asked in the leader's term, and was
/// whole. A client would notice the lack only if the leader were deposed at that very moment.
struct ReadChecker {
    /// The number of heartbeat responses so far. It serves as the time.
    private var responseCount = 0
    private var lastResponses: [MemberID: Int] = [:]
    /// When each request first came, by its context, and how many voters there were.
    private var requests: [[UInt8]: (time: Int, voterCount: Int, askerTerm: Term?)] = [:]

    mutating func noteArrival(of message: Message, voterCount: @autoclosure () -> Int) {
        switch message.payload {
        case .readIndex(let context) where requests[context] == nil:
            requests[context] = (responseCount, voterCount(), message.remarks.askerTerm)
        case .readIndex(let context) where message.remarks.askerTerm != nil:
            requests[context]?.askerTerm = message.remarks.askerTerm
        case .heartbeatResponse:
            responseCount += 1
            lastResponses[message.from] = responseCount
        default: break
        }
    }

    /// What is wrong with this message of the member, or nil.
    func verdict(on message: Message, voters: @autoclosure () -> [MemberID], isHealing: Bool) -> String? {
        if isHealing, message.remarks.askerTerm != nil {
            return "\(message.from.hex) heals, and confirms a term"
        }
        guard case .readIndexResponse(_, let context) = message.payload, let request = requests[context]
        else { return nil }
        let hasAskerResponded = lastResponses[message.to] ?? 0 > request.time
        let askerCounts =
            request.askerTerm == message.term && voters().contains(message.to) && !hasAskerResponded
        let confirming = (askerCounts ? 2 : 1) + lastResponses.values.count { $0 > request.time }
        guard confirming <= min(request.voterCount, voters().count) / 2 else { return nil }
        return "leader \(message.from.hex) allows a read that only \(confirming) of the voters have confirmed"
    }
}
