import Raft

/// Checks that a leader allows the read of a follower only when a majority has responded to a heartbeat since
/// the request came. A client would notice the lack only if the leader were deposed at that very moment.
struct ReadChecker {
    /// The number of heartbeat responses so far. It serves as the time.
    private var responseCount = 0
    private var lastResponses: [MemberID: Int] = [:]
    /// When each request first came, by its context, and how many voters there were.
    private var requests: [[UInt8]: (time: Int, voterCount: Int)] = [:]

    mutating func noteArrival(of message: Message, voterCount: @autoclosure () -> Int) {
        switch message.payload {
        case .readIndex(let context) where requests[context] == nil:
            requests[context] = (responseCount, voterCount())
        case .heartbeatResponse:
            responseCount += 1
            lastResponses[message.from] = responseCount
        default: break
        }
    }

    /// What is wrong with this message of the member, or nil.
    func verdict(on message: Message, voterCount: @autoclosure () -> Int) -> String? {
        guard case .readIndexResponse(_, let context) = message.payload, let request = requests[context]
        else { return nil }
        let confirming = 1 + lastResponses.values.count { $0 > request.time }
        guard confirming <= min(request.voterCount, voterCount()) / 2 else { return nil }
        return "leader \(message.from.hex) allows a read that only \(confirming) of the voters have confirmed"
    }
}
