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
    private static let oldRevision = "etcdserver: revision of auth store is old"
    private static let noUser = "etcdserver: user name is empty"
    private static let authenticationIsOff = "etcdserver: authentication is not enabled"

    /// Asks until it is answered, or must not be asked again; `time` bounds all of it.
    func ask(_ method: Method, _ request: [UInt8], within time: Duration?) async throws(EtcdError) -> [UInt8]
    {
        _ = try channel()  // what is wrong with the configuration is said at once
        guard request.count <= configuration.requestBytesMax else {
            let text =
                "trying to send message larger than max "
                + "(\(request.count) vs. \(configuration.requestBytesMax))"
            throw EtcdError(.resourceExhausted, text)
        }
        let deadline = time.map { MonotonicTime.now() + $0 }
        try await prepareToken(deadline)
        var outcome = await persist(method, request, deadline)
        if forgetToken(after: outcome.status) {
            try await prepareToken(deadline)
            outcome = await persist(method, request, deadline)
        }
        guard outcome.status.code == .ok else {
            throw EtcdError(outcome.status, connectionFailure: outcome.connectionFailure)
        }
        return outcome.message
    }

    /// Whether a call ended with `status` for its token, and may be asked again with a new one.
    func forgetToken(after status: GRPCStatus) -> Bool {
        guard configuration.credentials != nil, configuration.token == nil else { return false }
        let isAboutToken =
            status.code == .unauthenticated || status.message == Self.oldRevision
            || status.message == Self.noUser
        if isAboutToken, tokenState == .known || tokenState == .notWanted { tokenState = .unknown }
        return isAboutToken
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
        try channel().token = (try decoded(outcome.message) as AuthenticateResponse).token
        tokenState = .known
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
        throw EtcdError(.internal, "grpc: failed to unmarshal the received message: \(error)")
    }
}
