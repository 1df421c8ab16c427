/// Why a connection, a call or a watch has ended: the one list by which ends are logged and counted.
package enum EndReason: String, CaseIterable, Sendable {
    /// The call got its answer, or the connection said all it had to.
    case answered
    // The client's doing.
    case cancelledByClient = "cancelled_by_client"
    case closedByClient = "closed_by_client"
    /// The time that the client gave the call was over.
    case deadlinePassed = "deadline_passed"
    /// The connection broke without a word.
    case connectionLost = "connection_lost"
    /// What was asked for does not exist, makes no sense or is not allowed.
    case refused
    /// Bytes that are not what the protocol asks for.
    case malformed
    /// The history that was asked for is gone.
    case compacted
    /// The client does not take what it asked for.
    case clientTooSlow = "client_too_slow"
    /// More than the limits of a connection allow.
    case clientTooBusy = "client_too_busy"
    case idle
    /// A ping was not answered.
    case silent
    // This server's doing, or its cluster's.
    case stopping
    case noLeader = "no_leader"
    case leaderChanged = "leader_changed"
    case timedOut = "timed_out"
    case overloaded
    /// The member cannot serve, and the client is to repeat the call at another one.
    case sentOn = "sent_on"
    case noSpace = "no_space"
    /// The database could not be read, or an alarm says that it is not to be trusted.
    case databaseFailed = "database_failed"

    /// Whether an operator may have to do something about it.
    package var concernsOperator: Bool {
        switch self {
        case .noLeader, .leaderChanged, .timedOut, .overloaded, .noSpace, .databaseFailed: true
        default: false
        }
    }
}
