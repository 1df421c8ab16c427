import EtcdAPI
import HTTP
import MVCC
import Store
import SwiftProtobuf
import Wire

/// The Auth service (docs/protocol/auth.md). Every call goes through the log, also those that only read.
/// Passwords are hashed or checked before (`AuthService+Passwords`).
final class AuthService {
    let context: ServicesContext
    let responder: Responder
    let requests: EngineRequests
    let access: Access
    /// Calls that wait for the password threads.
    var passwords = Waiters<PasswordWaiter>()

    /// The longest key of bbolt, in which etcd keeps users and roles by their names.
    static let nameBytesMax = 32_768

    init(_ context: ServicesContext, _ responder: Responder, _ requests: EngineRequests, _ access: Access) {
        self.context = context
        self.responder = responder
        self.requests = requests
        self.access = access
    }

    func dispatch(_ call: GRPCCall, _ method: Method, _ bytes: borrowing RawSpan) {
        guard let request = try? Fields(decoding: bytes) else {
            return responder.finish(call, method, .malformedRequest)
        }
        if let refusal = refusalOfNames(in: request, method) {
            return responder.finish(call, method, refusal)
        }
        switch method {
        // etcd 3.4 does not know the entry.
        case .authStatus where context.compatibility.mayHaveEtcd3_4: requests.reads.gather(.authStatus(call))
        case .authenticate: authenticate(call, Login(name: request.bytes(1), password: request.bytes(2)))
        case .userAdd: userAdd(call, request)
        case .userChangePassword: userChangePassword(call, request)
        default:
            guard let kind = Self.entryKind(of: method) else {
                fatalError("\(method) is not proposed as it is")
            }
            requests.proposeOrRefuse(call, method, kind, bytes, .auth(call, method))
        }
    }

    /// Refuses names of which members of etcd would end. A user or role that has such a name already can
    /// still be used and deleted.
    private func refusalOfNames(in request: Fields, _ method: Method) -> GRPCStatus? {
        // Only the name of a user that exists gets into its entry.
        if method == .authenticate { return nil }
        let namesRole = method == .userGrantRole || method == .userRevokeRole
        for name in [request.bytes(1), namesRole ? request.bytes(2) : []] where !context.auth.isInUse(name) {
            if String(validating: name, as: UTF8.self) == nil { return .invalidUTF8 }
        }
        let adds = method == .userAdd || method == .roleAdd
        return adds && request.bytes(1).count > Self.nameBytesMax ? .nameTooLong : nil
    }

    /// Answers AuthStatus without an entry, after a read round.
    func respondStatus(_ call: GRPCCall) {
        if context.auth.isEnabled, context.membership.servedVersion < .v3_7 {
            do { try access.checkAdmin(call) } catch {
                return responder.finish(call, .authStatus, GRPCStatus(error))
            }
        }
        let status = AuthOutcome.status(
            revision: context.keyspace.currentRevision, enabled: context.auth.isEnabled,
            authRevision: context.auth.revision)
        respondAuth(call, .authStatus, status)
    }

    /// The entry of a call whose request is proposed as it came, and judged when it is applied.
    static func entryKind(of method: Method) -> InternalRaftRequest.Kind? {
        switch method {
        case .authEnable: .authEnable
        case .authDisable: .authDisable
        case .authStatus: .authStatus
        case .userGet: .authUserGet
        case .userList: .authUserList
        case .userDelete: .authUserDelete
        case .userGrantRole: .authUserGrantRole
        case .userRevokeRole: .authUserRevokeRole
        case .roleAdd: .authRoleAdd
        case .roleGet: .authRoleGet
        case .roleList: .authRoleList
        case .roleDelete: .authRoleDelete
        case .roleGrantPermission: .authRoleGrantPermission
        case .roleRevokePermission: .authRoleRevokePermission
        default: nil
        }
    }

    func respondAuth(_ call: GRPCCall, _ method: Method, _ outcome: AuthOutcome) {
        var message: [UInt8]
        switch outcome {
        case .done(let revision): message = responder.responses.begin(revision: revision)
        case .status(let revision, let enabled, let authRevision):
            let answer = AuthStatusResponse.with { ($0.enabled, $0.authRevision) = (enabled, authRevision) }
            return responder.respond(call, method, revision: revision, answer)
        case .names(let revision, let list), .permissions(let revision, let list):
            message = responder.responses.begin(revision: revision)
            for bytes in list { message.appendField(2, always: bytes) }
        case .token(let revision, _, let token):
            message = responder.responses.begin(revision: revision)
            message.appendField(2, token)
        }
        responder.respond(call, method, message)
    }
}
