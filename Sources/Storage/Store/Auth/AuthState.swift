import Backend
import MVCC

/// Users, roles, and whether authentication is on (docs/protocol/auth.md).
///
/// Each mutating method throws before its first change or not at all, and returns the records that have to be
/// written into the buckets. `revision` grows by one with every change and when authentication is disabled.
/// Enabling it, and granting a role that is granted already, do not count as changes.
struct AuthState: Sendable {
    /// The name of the user that has to exist, and of the role that may do everything.
    static let root = Array("root".utf8)

    private(set) var isEnabled = false
    private(set) var revision: UInt64 = 1
    private(set) var users: [[UInt8]: AuthUser] = [:]
    private(set) var roles: [[UInt8]: AuthRole] = [:]
    /// The revisions at which users got their passwords. They are not stored, so of the other users it is
    /// only known that they got theirs by `passwordsKnownSince`.
    private var passwordRevisions: [[UInt8]: UInt64] = [:]
    private var passwordsKnownSince: UInt64 = 1
    /// The revisions at which users were added, as far as this process has seen that.
    private var creationRevisions: [[UInt8]: UInt64] = [:]
    /// A record holds all permissions of its role, so it is made once for a batch of entries.
    private var unstoredRoles: Set<[UInt8]> = []
    /// A cache. Every change empties it.
    private var permissions: [[UInt8]: UserPermissions] = [:]

    init() {}

    init(_ stored: StoredAuth) {
        isEnabled = stored.isEnabled
        revision = stored.revision ?? 1
        passwordsKnownSince = revision
        // The names are the keys of a bucket, which are all different.
        users = Dictionary(uniqueKeysWithValues: stored.users.map { ($0.name, $0) })
        roles = Dictionary(uniqueKeysWithValues: stored.roles.map { ($0.name, $0) })
    }

    var userNames: [[UInt8]] { users.keys.sorted { $0.lexicographicallyPrecedes($1) } }
    var roleNames: [[UInt8]] { roles.keys.sorted { $0.lexicographicallyPrecedes($1) } }

    func hasRootRole(_ user: [UInt8]) -> Bool { users[user]?.roles.contains(Self.root) ?? false }

    /// Whether a login at that revision was made with the password that the user has now, and since
    /// authentication was last off.
    func isPresentLogin(_ identity: AuthIdentity) -> Bool {
        if identity.revision >= revision { return true }
        let since = max(passwordRevisions[identity.user] ?? 0, passwordsKnownSince)
        return users[identity.user] != nil && identity.revision >= since
    }

    /// Whether the user of that name was deleted and added again since that revision.
    func isReplaced(_ identity: AuthIdentity) -> Bool {
        creationRevisions[identity.user] ?? 0 > identity.revision
    }

    /// Returns nil if there is no such user.
    mutating func permissions(of name: [UInt8]) -> UserPermissions? {
        if let known = permissions[name] { return known }
        guard let user = users[name] else { return nil }
        let made = UserPermissions(of: user, roles: roles)
        permissions[name] = made
        return made
    }

    /// What the user may do without its permissions from a key to the end.
    func boundedPermissions(of name: [UInt8]) -> UserPermissions? {
        users[name].map { UserPermissions(of: $0, roles: roles) { $0.rangeEnd != KeyInterval.openEnd } }
    }

    // Switching.

    mutating func enable() throws(StoreError) -> [BucketChange] {
        if isEnabled { return [] }
        guard users[Self.root] != nil else { throw .rootUserNotExist }
        guard hasRootRole(Self.root) else { throw .rootRoleNotExist }
        isEnabled = true
        return [StoredAuth.enabledChange(true)]
    }

    mutating func disable() -> [BucketChange] {
        if !isEnabled { return [] }
        isEnabled = false
        passwordsKnownSince = revision + 1
        return commit([StoredAuth.enabledChange(false)])
    }

    // Users.

    /// `password`: the hash; `hasNoPassword`: as the request has its options.
    mutating func addUser(
        _ name: [UInt8], password: [UInt8], hasNoPassword: Bool
    ) throws(StoreError) -> [BucketChange] {
        if name.isEmpty { throw .userEmpty }
        if users[name] != nil { throw .userAlreadyExists }
        var user = AuthUser(name: name)
        user.hasNoPassword = hasNoPassword
        if !hasNoPassword { user.password = password }
        (passwordRevisions[name], creationRevisions[name]) = (revision + 1, revision + 1)
        return commit([store(user)])
    }

    mutating func deleteUser(_ name: [UInt8]) throws(StoreError) -> [BucketChange] {
        if isEnabled, name == Self.root { throw .invalidAuthManagement }
        guard users.removeValue(forKey: name) != nil else { throw .userNotFound }
        (passwordRevisions[name], creationRevisions[name]) = (nil, nil)
        return commit([BucketChange(.authUsers, key: name, value: nil)])
    }

    mutating func changePassword(
        of name: [UInt8], to password: [UInt8]
    ) throws(StoreError) -> [BucketChange] {
        guard var user = users[name] else { throw .userNotFound }
        user.password = user.hasNoPassword == true ? [] : password
        passwordRevisions[name] = revision + 1
        return commit([store(user)])
    }

    mutating func grantRole(_ role: [UInt8], to name: [UInt8]) throws(StoreError) -> [BucketChange] {
        guard var user = users[name] else { throw .userNotFound }
        guard role == Self.root || roles[role] != nil else { throw .roleNotFound }
        if user.roles.contains(role) { return [] }
        let place = user.roles.firstIndex { role.lexicographicallyPrecedes($0) }
        user.roles.insert(role, at: place ?? user.roles.count)
        return commit([store(user)])
    }

    mutating func revokeRole(_ role: [UInt8], from name: [UInt8]) throws(StoreError) -> [BucketChange] {
        if isEnabled, name == Self.root, role == Self.root { throw .invalidAuthManagement }
        guard var user = users[name] else { throw .userNotFound }
        guard user.roles.contains(role) else { throw .roleNotGranted }
        user.roles.removeAll { $0 == role }
        return commit([store(user)])
    }

    // Roles.

    mutating func addRole(_ name: [UInt8]) throws(StoreError) -> [BucketChange] {
        if name.isEmpty { throw .roleEmpty }
        if roles[name] != nil { throw .roleAlreadyExists }
        return commit([store(AuthRole(name: name))])
    }

    /// Deletes a role, also from all users unless it `staysWithUsers`.
    mutating func deleteRole(_ name: [UInt8], staysWithUsers: Bool = false) throws(StoreError)
        -> [BucketChange]
    {
        if isEnabled, name == Self.root { throw .invalidAuthManagement }
        guard roles.removeValue(forKey: name) != nil else { throw .roleNotFound }
        var changes = [BucketChange(.authRoles, key: name, value: nil)]
        let holders = staysWithUsers ? [] : users.values.filter { $0.roles.contains(name) }
        for var user in holders.sorted(by: { $0.name.lexicographicallyPrecedes($1.name) }) {
            user.roles.removeAll { $0 == name }
            changes.append(store(user))
        }
        return commit(changes)
    }

    /// A permission for the same range is replaced; only the first of that key is looked at.
    mutating func grantPermission(
        _ permission: AuthPermission?, to name: [UInt8]
    ) throws(StoreError) -> [BucketChange] {
        guard let permission else { throw .permissionNotGiven }
        guard permission.isValid else { throw .invalidAuthManagement }
        guard roles[name] != nil else { throw .roleNotFound }
        roles[name]?.grant(permission)
        unstoredRoles.insert(name)
        return commit([])
    }

    mutating func revokePermission(
        _ key: [UInt8], _ rangeEnd: [UInt8], from name: [UInt8]
    ) throws(StoreError) -> [BucketChange] {
        guard let wasGranted = roles[name]?.revoke(key, rangeEnd) else { throw .roleNotFound }
        guard wasGranted else { throw .permissionNotGranted }
        unstoredRoles.insert(name)
        return commit([])
    }

    /// The records of the roles whose permissions have changed since the last call. They belong behind all
    /// other changes of the same entries.
    mutating func takeUnstoredRoles() -> [BucketChange] {
        defer { unstoredRoles = [] }
        return unstoredRoles.sorted { $0.lexicographicallyPrecedes($1) }.compactMap { name in
            roles[name].map { BucketChange(.authRoles, key: name, value: $0.encoded) }
        }
    }

    private mutating func store(_ user: AuthUser) -> BucketChange {
        users[user.name] = user
        return BucketChange(.authUsers, key: user.name, value: user.encoded)
    }

    private mutating func store(_ role: AuthRole) -> BucketChange {
        roles[role.name] = role
        return BucketChange(.authRoles, key: role.name, value: role.encoded)
    }

    private mutating func commit(_ changes: [BucketChange]) -> [BucketChange] {
        revision += 1
        permissions.removeAll()
        return changes + [StoredAuth.revisionChange(revision)]
    }
}
