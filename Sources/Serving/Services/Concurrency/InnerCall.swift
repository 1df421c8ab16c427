import HTTP
import Store

/// A call of Lock or Election: a little client inside the server, which uses the same proposals, reads
/// and watches as a client outside would.
protocol InnerCall: GRPCHandler, QueueStep, InnerWatch {
    /// The server stops.
    func end(_ status: GRPCStatus)
}

/// One that stays open for as long as it takes, and so has to end when its user loses the permission.
protocol LastingCall: InnerCall {
    var call: GRPCCall { get }
    var holder: AuthIdentity? { get set }
    /// Throws unless the call may go on with these permissions.
    func check(_ permissions: UserPermissions) throws(StoreError)
}

/// Where a step's proposal or read comes back to.
protocol QueueStep: AnyObject {
    /// The call by whose identity the step proposes; nil for steps that only read.
    var asker: GRPCCall? { get }
    /// The user of a call that stays open, which counts instead of its token (`Access.holder`).
    var holder: AuthIdentity? { get }
    func replied(_ outcome: Outcome)
    func readable()
    func failed(_ status: GRPCStatus)
}

extension QueueStep {
    var holder: AuthIdentity? { nil }
}

extension GRPCStatus {
    static let sessionExpired = GRPCStatus(.unknown, "mutex: session is expired")
    static let electionNoLeader = GRPCStatus(.unknown, "election: no leader")
    static let electionNotLeader = GRPCStatus(.unknown, "election: not leader")
    static let leaderFieldMissing = GRPCStatus(.unknown, "\"leader\" field must be provided")
    static let readFailed = GRPCStatus(.unknown, "reading the database failed")
}
