import HTTP

/// Why a call to etcd did not succeed.
public struct EtcdError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The kind of an error: gRPC's status codes, by their numbers.
    public enum Code: UInt8, Hashable, Sendable {
        /// The task was cancelled, or the client closed.
        case cancelled = 1
        case unknown = 2
        case invalidArgument = 3
        /// No answer came in time. What was asked may still have happened.
        case deadlineExceeded = 4
        case notFound = 5
        case alreadyExists = 6
        case permissionDenied = 7
        case resourceExhausted = 8
        case failedPrecondition = 9
        /// A lock, a leadership or the claim to an item was lost.
        case aborted = 10
        /// A revision that was compacted, or does not exist yet.
        case outOfRange = 11
        case unimplemented = 12
        case `internal` = 13
        /// No server could be reached, or it has no leader.
        case unavailable = 14
        case dataLoss = 15
        case unauthenticated = 16
    }

    public let code: Code
    /// The server's own words, such as `etcdserver: permission denied`.
    public let message: String
    /// What went wrong last with the connection, where that is why nobody answered.
    public let connectionFailure: String?
    /// Whether a write has reached a server, and may or may not have happened.
    public let isOutcomeUnknown: Bool

    public init(
        _ code: Code, _ message: String, connectionFailure: String? = nil, isOutcomeUnknown: Bool = false
    ) {
        self.code = code
        self.message = message
        self.connectionFailure = connectionFailure
        self.isOutcomeUnknown = isOutcomeUnknown
    }

    init(_ status: GRPCStatus, connectionFailure: String? = nil, mayHaveWritten: Bool = false) {
        let isUnanswered = [.unavailable, .cancelled, .internal].contains(status.code) || status.isTimeout
        self.init(
            Code(rawValue: status.code.rawValue) ?? .unknown, status.message,
            connectionFailure: connectionFailure, isOutcomeUnknown: mayHaveWritten && isUnanswered)
    }

    /// The same error for a call of which an earlier attempt may have written.
    var withUnknownOutcome: EtcdError {
        EtcdError(code, message, connectionFailure: connectionFailure, isOutcomeUnknown: true)
    }

    static let cancelled = EtcdError(.cancelled, "context canceled")
    static let closed = EtcdError(.cancelled, "grpc: the client connection is closing")
    static let sessionExpired = EtcdError(.aborted, "mutex: session is expired")
    static let locked = EtcdError(.alreadyExists, "mutex: Locked by another session")
    static let notLeader = EtcdError(.failedPrecondition, "election: not leader")
    static let secondReader = EtcdError(
        .failedPrecondition, "another task is reading this watch or snapshot: give each task its own")

    /// Whether the same call may succeed later: no server responded, or it had no leader or too much to do.
    /// A write may have happened all the same.
    public var isTransient: Bool {
        // etcd sends the timeouts of its own contexts without a code.
        code == .unavailable || code == .deadlineExceeded || message == "context deadline exceeded"
            || isOverload
    }

    /// The server has refused the call for now, and has done nothing. Only the text tells that.
    var isOverload: Bool { message == "etcdserver: too many requests" || message == "raft proposal dropped" }

    /// The alarm NOSPACE is raised, until an operator has made room.
    var isOutOfSpace: Bool { message == "etcdserver: mvcc: database space exceeded" }

    /// As etcd's own client has it: the server's words alone where etcd itself speaks.
    public var description: String {
        if message.hasPrefix("etcdserver: ") || message.hasPrefix("context ") { return message }
        let status = GRPCStatus(GRPCCode(rawValue: code.rawValue) ?? .unknown, message)
        return status.goText
    }
}
