import EtcdAPI
import Raft
import Store
import Wire

/// Whom a call comes from.
enum Credentials {
    /// The certificate of the connection, which names the user root.
    case certificate
    case nobody
    /// `asked` is when the login began.
    case token(String, user: String, asked: Moment)

    var user: String {
        switch self {
        case .certificate: Accounts.root
        case .nobody: ""
        case .token(_, let user, _): user
        }
    }
}

/// Checks that calls and logins are allowed and refused as the accounts say at some moment of the call.
/// The `Model` decides on entries besides, at their exact places.
struct AccessChecker {
    /// The passwords that members have hashed, by their hashes in base64.
    var passwords: [[UInt8]: [UInt8]] = [:]
    /// The accounts after each entry that concerns them, with the revision of the keys at that entry.
    var history = [(index: LogIndex(0), revision: Int64(0), accounts: Accounts())]

    /// The accounts from the last write that was answered before a call began, until now.
    private func states(since begun: CallChecker.Horizon) -> [Accounts] {
        history[(history.lastIndex { $0.index <= begun.index } ?? 0)...].map(\.accounts)
    }

    private static func letters(of token: String) -> String { String(token.prefix { $0 != "." }) }

    /// Why this answer cannot be right; nil when it can.
    func verdict(on answer: Answer, to call: Call, begunAt begun: CallChecker.Horizon) -> String? {
        if [.unknown, .dropped, .unsent].contains(answer) { return nil }
        if case .login(let user, let password) = call.operation {
            let isRight = isRight(answer, toLoginOf: user, password, states(since: begun))
            return isRight ? nil : "is answered \(answer)"
        }
        var token: String?
        if case .token(let text, _, let asked) = call.credentials {
            let letters = Self.letters(of: text)
            token = letters
            if answer == .refused(.invalidAuthToken) {
                let mayBeLost = call.connection?.member.tokensLost ?? asked >= asked
                return mayBeLost || history.last?.accounts.tokens[letters] == nil
                    ? nil : "is refused a valid token"
            }
        }
        let refusals =
            states(since: begun).map { accounts in
                if let token, accounts.isEnabled, accounts.tokens[token] == nil { return .invalidAuthToken }
                return accounts.refusal(of: call.operation, by: call.credentials.user)
            } as [StoreError?]
        switch answer {
        case .refused(.authOldRevision) where mayMeetChange(call, begunAt: begun): return nil
        case .refused(let error) where Self.refusals.contains(error):
            // That of a write is compared with the model.
            return call.operation.entryKind != nil || refusals.contains(error) ? nil : "is refused: \(error)"
        case .refused: return nil
        default: return refusals.contains(nil) ? nil : "is allowed as \(call.credentials.user)"
        }
    }

    /// Whether the member may have applied a change of the accounts during the call. etcd then refuses a read
    /// too. A serializable one may be served by a member that has still to apply earlier changes.
    private func mayMeetChange(_ call: Call, begunAt begun: CallChecker.Horizon) -> Bool {
        let possible = states(
            since: call.operation.isSerializable ? .init(index: call.appliedAtStart) : begun)
        return possible.first?.revision != possible.last?.revision
    }

    /// Whether a watch of this user may show the change at `revision`: it had the permission then, or has
    /// got it since. The history is open to it in that case too.
    func allows(eventAt revision: Int64, of span: Operation.KeySpan, to user: String) -> Bool {
        history[(history.lastIndex { $0.revision < revision } ?? 0)...].contains {
            $0.accounts.refusal(of: .range(.init(span: span)), by: user) == nil
        }
    }

    /// Whether the user has lacked the permission for a watch at some entry from `index` on.
    func hasDenied(_ span: Operation.KeySpan, to user: String, since index: LogIndex) -> Bool {
        let states = states(since: .init(index: index))
        return states.contains { $0.refusal(of: .range(.init(span: span)), by: user) != nil }
            || states.contains { $0.users[user] == nil }
    }

    /// The errors that say that the caller may not make the call.
    static let refusals: [StoreError] = [.permissionDenied, .userEmpty, .invalidAuthToken, .authOldRevision]

    private func isRight(_ answer: Answer, toLoginOf user: String, _ password: String, _ states: [Accounts])
        -> Bool
    {
        switch answer {
        case .token(let token):
            let letters = Self.letters(of: token)
            let issuer = history.first { $0.accounts.tokens[letters] == user }
            return issuer?.accounts.users[user]?.password == password
        case .refused(.authNotEnabled): return states.contains { !$0.isEnabled }
        case .refused(.authenticationFailed): return states.contains { $0.users[user]?.password != password }
        default: return false
        }
    }
}

/// What the entries of the Auth service and their headers mean.
extension Referee {
    /// The user and the auth revision in InternalRaftRequest {100 header {2 username, 3 revision}}.
    static func asker(in data: [UInt8]) -> (user: String, revision: UInt64) {
        let header = MessageReader.bytes(100, in: data[...]) ?? []
        return (MessageReader.text(2, in: header), UInt64(bitPattern: MessageReader.number(3, in: header)))
    }

    /// The request as its client has sent it, with the password in place of its hash.
    func withPassword(_ request: EqualCalls.Request) -> EqualCalls.Request {
        let hashField: Int
        switch InternalRaftRequest.Kind(rawValue: numericCast(request.field)) {
        case .authUserAdd: hashField = 4
        case .authUserChangePassword: hashField = 3
        default: return request
        }
        let hash = Array(MessageReader.bytes(hashField, in: request.bytes) ?? [])
        var bytes: [UInt8] = []
        bytes.appendField(1, always: Array(MessageReader.bytes(1, in: request.bytes) ?? []))
        bytes.appendField(2, always: access.passwords[hash] ?? [])
        return EqualCalls.Request(field: request.field, bytes: bytes[...])
    }
}

extension Operation {
    /// Nil unless the request is an InternalAuthenticateRequest {1 name, 3 simple_token}.
    init?(ofLogin request: EqualCalls.Request) {
        guard request.field == Int(InternalRaftRequest.Kind.authenticate.rawValue) else { return nil }
        self = .issueToken(
            letters: MessageReader.text(3, in: request.bytes), user: MessageReader.text(1, in: request.bytes))
    }
}
