import HTTP
import Store

/// A call of Lock or Election: a little client inside the server, which uses the same proposals, reads
/// and watches as a client outside would.
protocol InnerCall: GRPCHandler, QueueStep, InnerWatch {
    /// The server stops.
    func end(_ status: GRPCStatus)
}

/// Where a step's proposal or read comes back to.
protocol QueueStep: AnyObject {
    /// The call by whose identity the step proposes; nil for steps that only read.
    var asker: GRPCCall? { get }
    func replied(_ outcome: Outcome)
    func readable()
    func failed(_ status: GRPCStatus)
}

extension GRPCStatus {
    static let sessionExpired = GRPCStatus(.unknown, "mutex: session is expired")
    static let electionNoLeader = GRPCStatus(.unknown, "election: no leader")
    static let electionNotLeader = GRPCStatus(.unknown, "election: not leader")
    static let leaderFieldMissing = GRPCStatus(.unknown, "\"leader\" field must be provided")
    static let readFailed = GRPCStatus(.unknown, "reading the database failed")
}
