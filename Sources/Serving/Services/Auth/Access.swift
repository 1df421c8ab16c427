import EtcdAPI
import HTTP
import Raft
import Replication
import Store
import Wire

/// Finds the user of a call and checks the permissions, while authentication is on (docs/protocol/auth.md).
///
/// Writes are checked when they are applied, by the identity in their entry. Only calls that do not go
/// through the log, and rules that the entry does not cover, are checked here. The callers test
/// `context.auth.isEnabled` first, so that this costs nothing while authentication is off.
final class Access {
    private let context: ServicesContext

    init(_ context: ServicesContext) {
        self.context = context
    }

    // Identity.

    /// The user of a call. Empty when it has neither token nor certificate. Throws `invalidAuthToken`,
    /// `authOldRevision`.
    func identity(of call: GRPCCall) throws(StoreError) -> AuthIdentity {
        if let token = Self.token(of: call) {
            let identity = try context.auth.identity(token: token, at: context.leaseTime)
            call.account?.identify(user: identity.user)
            return identity
        }
        // The certificate of a gateway does not name the user for whom it calls.
        guard context.limits.knowsUsersByCertificate, call.metadata("grpcgateway-accept") == nil,
            !call.isInner, let name = call.peerCommonName
        else { return AuthIdentity() }
        return AuthIdentity(user: name, revision: context.auth.revision)
    }

    static func token(of call: GRPCCall) -> [UInt8]? {
        if let token = call.metadata("token") { return token }
        return call.metadata("authorization").map(AuthStore.token(ofAuthorization:))
    }

    /// The user in whose name a proposal is made: that of the waiting call, or the member itself.
    func identity(of waiter: Waiter) throws(StoreError) -> AuthIdentity {
        switch waiter {
        case .expiry, .leaseCheckpoint, .departure, .noSpace: return context.auth.serverIdentity
        // The password was checked before.
        case .token: return AuthIdentity()
        // As in etcd, the role root is enough even if users or roles change before the entry is applied.
        case .leaseRevoke(let call):
            let asker = try identity(of: call)
            return context.auth.hasRootRole(asker.user) ? asker.lasting : asker
        case .step(let step):
            if let holder = step.holder { return holder.lasting }
            guard let call = step.asker else { fatalError("a step that proposes has a call") }
            return try identity(of: call)
        default:
            guard let (call, _) = waiter.call else { fatalError("nobody asks for \(waiter)") }
            return try identity(of: call)
        }
    }

    /// Whether the token of the call belongs to an entry that this member has not applied yet, because
    /// another member has answered the Authenticate. The call then has to wait for a read point.
    func isTokenAhead(of call: GRPCCall) -> Bool {
        guard let token = Self.token(of: call), let index = SimpleTokens.index(of: token) else {
            return false
        }
        let applied = context.engine.status.applied.rawValue
        if index != applied { return index > applied }
        return (try? identity(of: call)) == nil && context.compatibility.numbersTokensEarly
    }

    /// Whether the call has to wait for a read point before its token is judged.
    ///
    /// The entry of a call about users and roles is judged by its user alone, as in etcd. So a member that
    /// lags behind must not let it in with a token that has ended meanwhile.
    func needsReadPoint(_ call: GRPCCall, _ method: Method) -> Bool {
        method.service == .auth && method != .authenticate || isTokenAhead(of: call)
    }

    // Calls.

    /// The refusal of a call, or nil if it has what it needs besides permissions on keys.
    func refusal(of call: GRPCCall, _ method: Method, _ bytes: borrowing RawSpan) -> GRPCStatus? {
        do {
            try check(call, method, bytes)
            return nil
        } catch { return status(of: error, method) }
    }

    private func check(
        _ call: GRPCCall, _ method: Method, _ bytes: borrowing RawSpan
    ) throws(StoreError) {
        switch method.permission {
        // The user of `keys` is asked for where the keys are known: by its handler, or by the entry.
        case .anybody, .keys: break
        case .user: try checkIdentified(call)
        case .userToRead:
            // Only Alarm has both, and its AlarmAction GET is 0.
            let isGet = (try? IntegerFields(decoding: bytes))?.first == 0
            if isGet { try checkIdentified(call) } else { try checkAdmin(call) }
        // A request that is proposed as it came is judged by its entry.
        case .root, .rootOrOneself: if AuthService.entryKind(of: method) == nil { try checkAdmin(call) }
        }
    }

    private func status(of refusal: StoreError, _ method: Method) -> GRPCStatus {
        switch method {
        case .defragment, .hash, .hashKV, .snapshot:
            // Clients know an old token only by the text of the table, and then ask for a new one.
            context.membership.servedVersion < .v3_6 && refusal != .authOldRevision
                ? GRPCStatus(unmapped: refusal) : GRPCStatus(refusal)
        default: GRPCStatus(refusal)
        }
    }

    func checkAdmin(_ call: GRPCCall) throws(StoreError) {
        try context.auth.checkAdmin(try identity(of: call))
    }

    private func checkIdentified(_ call: GRPCCall) throws(StoreError) {
        if try identity(of: call).user.isEmpty { throw .userEmpty }
    }

    // Keys.

    func permissions(of call: GRPCCall) throws(StoreError) -> UserPermissions {
        try context.auth.permissions(of: try identity(of: call))
    }

    /// The user for whom a call stays open: a watch, an Observe, or a Lock or Campaign that waits. It is
    /// found once, so that the end of the token ends no such call.
    func holder(of call: GRPCCall) throws(StoreError) -> AuthIdentity {
        let identity = try identity(of: call)
        _ = try context.auth.permissions(of: identity)
        return identity
    }

    /// Without a `holder` the call has begun while authentication was off, or is about to be refused.
    func permissions(of call: GRPCCall, holder: AuthIdentity?) throws(StoreError) -> UserPermissions {
        guard let holder else { return try permissions(of: call) }
        return try context.auth.permissions(ofHolder: holder)
    }

    /// The refusal of a read, or nil if the call may read every key of the range.
    func refusalOfReading(
        _ call: GRPCCall, holder: AuthIdentity? = nil, _ key: [UInt8], _ rangeEnd: [UInt8]
    ) -> GRPCStatus? {
        do {
            try permissions(of: call, holder: holder).check(.read, key, rangeEnd)
            return nil
        } catch { return GRPCStatus(error) }
    }

    /// Whether permissions that were checked at `revision` may have changed since. A pair that was put after
    /// a permission was revoked must not be shown by that permission.
    func isStale(_ revision: UInt64) -> Bool { context.auth.isEnabled && context.auth.revision != revision }

    /// Returns what gives the refusal of a Txn that only reads, by the permissions that the call has now.
    func checkOfReading(_ call: GRPCCall) -> @Sendable (Transaction) -> GRPCStatus? {
        let isNobody = (try? identity(of: call).user.isEmpty) == true
        let permissions = Result { () throws(StoreError) in try self.permissions(of: call) }
        return { transaction in
            if isNobody, transaction.namesNoKey { return nil }
            do throws(StoreError) {
                try permissions.get().check(reading: transaction)
                return nil
            } catch { return GRPCStatus(error) }
        }
    }

    /// The refusal of a question for the keys of a lease, or nil if the call may read all of them.
    func refusalOfKeys(_ call: GRPCCall, lease: Int64) -> GRPCStatus? {
        do {
            try permissions(of: call).check(.read, keysOf: lease, context.lessor)
            return nil
        } catch { return GRPCStatus(error) }
    }

    /// The refusal of a renewal, or nil if the call may write all keys of the lease.
    func refusalOfKeepingAlive(_ call: GRPCCall, lease: Int64) -> GRPCStatus? {
        do {
            try permissions(of: call).checkLease(lease, of: context.lessor)
            return nil
        } catch { return GRPCStatus(error) }
    }
}
