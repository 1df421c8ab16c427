import EtcdAPI
import HTTP
import Net
import SwiftProtobuf

/// Whether the servers want to know who asks.
enum TokenState {
    /// To be asked for a token before anything else.
    case unknown
    /// One of the calls is asking; the others wait.
    case asking
    /// The channel has one.
    case known
    /// Authentication is off there.
    case notWanted
}

/// Calls with the name of a user: with credentials, a token is asked for before the first call and again when
/// a server does not take it any more (clientv3 retry_interceptor.go, shouldRefreshToken).
extension Transport {
    /// As many as etcd's client makes (client/v3/options.go).
    private static let attemptsMax = 100
    private static let authenticationIsOff = "etcdserver: authentication is not enabled"

    /// Asks until it is answered, or must not be asked again; `time` bounds all of it.
    func ask(_ method: Method, _ request: [UInt8], within time: Duration?) async throws(EtcdError) -> [UInt8]
    {
        _ = try failover()  // what is wrong with the configuration is said at once
        guard request.count <= configuration.requestBytesMax else {
            let text =
                "trying to send message larger than max "
                + "(\(request.count) vs. \(configuration.requestBytesMax))"
            throw EtcdError(.resourceExhausted, text)
        }
        let deadline = time.map { MonotonicTime.now() + $0 }
        try await prepareToken(deadline)
        var outcome = await persist(method, request, deadline)
        for attempt in 1..<Self.attemptsMax {
            // A new token that is refused too is no accident, unless users and roles keep changing.
            guard attempt == 1 || outcome.status.isAuthRevisionOld, forgetToken(after: outcome.status) else {
                break
            }
            logRepetition(of: method, after: outcome.status)
            try await prepareToken(deadline)
            outcome = await persist(method, request, deadline)
        }
        guard outcome.status.code == .ok else {
            throw EtcdError(
                outcome.status, connectionFailure: outcome.connectionFailure,
                mayHaveWritten: outcome.mayHaveRun && !method.isRepeatable)
        }
        return outcome.message
    }

    /// Whether a call ended with `status` for its token, and may be asked again with a new one.
    func forgetToken(after status: GRPCStatus) -> Bool {
        guard configuration.token == nil, status.isAboutToken else { return false }
        // The user of a certificate has no token, and is looked up anew for each call.
        guard configuration.credentials != nil else { return status.isAuthRevisionOld }
        if tokenState == .known || tokenState == .notWanted { tokenState = .unknown }
        return true
    }

    /// Returns when calls can be made: with a token where that is wanted.
    func prepareToken(_ deadline: MonotonicTime?) async throws(EtcdError) {
        guard let credentials = configuration.credentials, configuration.token == nil else { return }
        while true {
            switch tokenState {
            case .known, .notWanted: return
            case .asking: try await waitForLogin(deadline)
            case .unknown: return try await authenticate(credentials, deadline)
            }
        }
    }

    /// Waits for the login that another call has begun, whose deadline may be later.
    private func waitForLogin(_ deadline: MonotonicTime?) async throws(EtcdError) {
        let number = nextNumber()
        awaitingToken.insert(number)
        await rest(number: number, until: deadline, unless: { tokenState != .asking })
        awaitingToken.remove(number)
        if Task.isCancelled { throw .cancelled }
        if let deadline, .now() >= deadline { throw EtcdError(GRPCStatus.deadlineExceeded) }
    }

    private func authenticate(
        _ credentials: Configuration.Credentials, _ deadline: MonotonicTime?
    ) async throws(EtcdError) {
        tokenState = .asking
        var request = AuthenticateRequest()
        request.name = credentials.name
        request.password = credentials.password
        let outcome = await persist(.authenticate, encoded(request), deadline)
        defer { for number in awaitingToken { endRest(number) } }
        if outcome.status.message == Self.authenticationIsOff {
            tokenState = .notWanted
            return
        }
        tokenState = .unknown
        guard outcome.status.code == .ok else {
            throw EtcdError(outcome.status, connectionFailure: outcome.connectionFailure)
        }
        try failover().token = (try decoded(outcome.message) as AuthenticateResponse).token
        tokenState = .known
    }
}

extension GRPCStatus {
    /// Users or roles have changed since the call's user was looked up, so the call has done nothing.
    fileprivate var isAuthRevisionOld: Bool { message == "etcdserver: revision of auth store is old" }

    var isAboutToken: Bool {
        code == .unauthenticated || isAuthRevisionOld || message == "etcdserver: user name is empty"
    }
}

/// The bytes of a message of ours.
func encoded(_ message: some Message) -> [UInt8] {
    do { return try message.serializedBytes() } catch {
        fatalError(
            "A request could not be encoded, which only proto2 and Any messages can cause: \(error)")
    }
}

/// The message that a server sent.
func decoded<M: Message>(_ bytes: [UInt8]) throws(EtcdError) -> M {
    do { return try M(serializedBytes: bytes) } catch {
        throw .unreadable(error)
    }
}

extension EtcdError {
    static func unreadable(_ error: any Error) -> EtcdError {
        EtcdError(.internal, "grpc: failed to unmarshal the received message: \(error)")
    }
}
