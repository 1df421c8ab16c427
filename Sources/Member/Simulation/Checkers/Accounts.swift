import Store

/// A change of the users and roles, or of whether authentication is on.
enum AccountChange {
    case enable, disable
    case addUser(String, password: String)
    case setPassword(String, password: String)
    case deleteUser(String)
    case grantRole(String, to: String)
    case revokeRole(String, from: String)
    case addRole(String)
    case deleteRole(String)
    case grant(Accounts.Right, Operation.KeySpan, to: String)
    case revoke(Operation.KeySpan, from: String)
}

/// The users, roles and tokens that the cluster must have, and what they allow. It looks at each key by
/// itself, and shares no code with Store.
struct Accounts {
    enum Right: Int, CaseIterable { case read, write, both }

    struct User {
        var password: String
        var roles: Set<String> = []
    }

    static let root = "root"

    private(set) var isEnabled = false
    private(set) var revision: UInt64 = 1
    private(set) var users: [String: User] = [:]
    private var roles: [String: [Operation.KeySpan: Right]] = [:]
    /// The user of each valid token, by the letters of the token.
    private(set) var tokens: [String: String] = [:]

    /// The refusal of an entry that a member has proposed for this user at that revision of the accounts.
    func refusal(of operation: Operation, by user: String, at revision: UInt64) -> StoreError? {
        guard isEnabled else { return nil }
        switch operation {
        case .put, .delete, .transaction, .revoke:
            if !user.isEmpty, revision < self.revision { return .authOldRevision }
        case .account:
            if !user.isEmpty, users[user] == nil { return .userNotFound }
        default: return nil
        }
        return refusal(of: operation, by: user)
    }

    /// An empty `user` stands for a call without one.
    func refusal(of operation: Operation, by user: String) -> StoreError? {
        guard isEnabled else { return nil }
        if user.isEmpty { return .userEmpty }
        return users[user]?.roles.contains(Self.root) == true || allows(operation, user)
            ? nil : .permissionDenied
    }

    private func allows(_ operation: Operation, _ user: String) -> Bool {
        func has(_ right: Right, _ span: Operation.KeySpan) -> Bool {
            let granted = (users[user]?.roles ?? []).flatMap { roles[$0] ?? [:] }
                .filter { $0.value == right || $0.value == .both }.map(\.key)
            // The permission for a single key leaves out the longer keys between it and the next one.
            return span.keys(of: .max).allSatisfy { key in
                granted.contains { $0.contains(key) && (span.end == nil || $0.end != nil) }
            }
        }
        switch operation {
        case .range(let query): return has(.read, query.span)
        case .put(let put):
            return allows(.delete(.init(first: put.key), wantsPrevious: put.wantsPrevious), user)
        case .delete(let span, let wantsPrevious):
            return has(.write, span) && (!wantsPrevious || has(.read, span))
        case .transaction(let transaction):
            return transaction.compares.allSatisfy { has(.read, .init(first: $0.key)) }
                && (transaction.success + transaction.failure).allSatisfy { allows($0.alone, user) }
        default: return false
        }
    }

    mutating func issueToken(_ letters: String, to user: String) {
        if isEnabled, users[user] != nil { tokens[letters] = user }
    }

    /// No run takes anything from the user root or deletes its role.
    mutating func execute(_ change: AccountChange) -> Answer {
        if let refusal = obstacle(to: change) { return .refused(refusal) }
        switch change {
        case .enable:
            isEnabled = true
            return .done
        case .disable:
            if !isEnabled { return .done }
            (isEnabled, tokens) = (false, [:])
        case .addUser(let user, let password): users[user] = User(password: password)
        case .setPassword(let user, let password):
            users[user]?.password = password
            tokens = tokens.filter { $0.value != user }
        case .deleteUser(let user):
            users[user] = nil
            tokens = tokens.filter { $0.value != user }
        case .grantRole(let role, let user):
            if users[user]?.roles.insert(role).inserted == false { return .done }
        case .revokeRole(let role, let user): users[user]?.roles.remove(role)
        case .addRole(let role): roles[role] = [:]
        case .deleteRole(let role):
            roles[role] = nil
            for user in users.keys { users[user]?.roles.remove(role) }
        case .grant(let right, let span, let role): roles[role]?[span] = right
        case .revoke(let span, let role): roles[role]?[span] = nil
        }
        revision += 1
        return .done
    }

    private func obstacle(to change: AccountChange) -> StoreError? {
        switch change {
        case .enable where users[Self.root] == nil: .rootUserNotExist
        case .enable where users[Self.root]?.roles.contains(Self.root) == false: .rootRoleNotExist
        case .addUser(let user, _) where users[user] != nil: .userAlreadyExists
        case .setPassword(let user, _) where users[user] == nil,
            .deleteUser(let user) where users[user] == nil,
            .grantRole(_, let user) where users[user] == nil,
            .revokeRole(_, let user) where users[user] == nil:
            .userNotFound
        case .revokeRole(let role, let user) where users[user]?.roles.contains(role) == false: .roleNotGranted
        case .addRole(let role) where roles[role] != nil: .roleAlreadyExists
        case .grantRole(let role, _) where roles[role] == nil && role != Self.root,
            .deleteRole(let role) where roles[role] == nil,
            .grant(_, _, let role) where roles[role] == nil,
            .revoke(_, let role) where roles[role] == nil:
            .roleNotFound
        case .revoke(let span, let role) where roles[role]?[span] == nil: .permissionNotGranted
        default: nil
        }
    }
}

extension Operation.Txn.Step {
    /// The call that does the same outside of a Txn.
    fileprivate var alone: Operation {
        switch self {
        case .range(let query): .range(query)
        case .put(let put): .put(put)
        case .delete(let span, let wantsPrevious): .delete(span, wantsPrevious: wantsPrevious)
        case .touch(let key): .put(.init(key: key, value: []))
        }
    }
}
