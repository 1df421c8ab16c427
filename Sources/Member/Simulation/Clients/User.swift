import Store

/// A client that logs in and makes calls with its token, at any member, whether it may or not.
///
/// The one that is root sets up users and roles and turns authentication on. Then it changes them, and now
/// and then turns authentication off and on again, until the calm begins.
final class User: ScriptedClient {
    static let names = ["ann", "bob"]
    private static let roles = ["red", "blue"]
    private static let passwords = ["first", "second"]

    private let name: String
    private let address: String
    private unowned let cluster: Cluster
    private var chance: Chance
    private var credentials: Credentials
    /// The changes that root repeats until they are answered.
    private var agenda: [AccountChange] = []
    private var connection: ClientConnection?
    private var call: Call?
    private var watch: UserWatch?
    private var calls = 0
    /// Turns that were planned for another time have been replaced.
    private var due: Moment?

    init(_ name: String, number: Int, in cluster: Cluster, chance: Chance) {
        (self.name, address, self.cluster, self.chance) = (name, "10.7.0.\(number)", cluster, chance)
        credentials = name == Accounts.root ? .certificate : .nobody
        guard name == Accounts.root else { return }
        agenda = [.addUser(name, password: Self.passwords[0]), .grantRole(name, to: name)]
        for (user, role) in zip(Self.names, Self.roles) { agenda += introduction(of: user, with: role) }
        agenda.append(.enable)
    }

    var unfinished: String? {
        if watch?.outlivesItsPermission == true { return "the user \(name) watches without a permission" }
        return call?.isOver == false ? "the user \(name) still has a call" : nil
    }

    func act() {
        guard cluster.now == due ?? cluster.now else { return }
        if let call, !call.isOver { return call.timeOut() }
        let isRoot = name == Accounts.root
        if cluster.phase.isCalm, isRoot || !cluster.phase.hasWorkload { return connection?.close() ?? () }
        if connection?.isOpen != true || chance.happens(300) {
            connection?.close()
            connection = ClientConnection(to: chance.pick(cluster.members), from: address, isRoot: isRoot)
        }
        if !isRoot, watch?.isWatching != true, chance.happens(300) { beginWatch() }
        if isRoot, agenda.isEmpty { agenda = drawChanges() }
        let (operation, began) = (agenda.first.map(Operation.account) ?? drawCall(), cluster.now)
        call = Call(operation, by: "user \(name)", in: cluster)
        call?.credentials = credentials
        plan(in: cluster.scenario.callTimeout)
        call?.send(over: connection) { [unowned self] in hear($0, toCallOf: began) }
    }

    private func beginWatch() {
        watch.take()?.close()
        guard let way = ClientConnection(to: chance.pick(cluster.members), from: address, isRoot: false)
        else {
            return
        }
        watch = UserWatch(of: [drawPermission(), drawPermission()], as: credentials, over: way)
    }

    private func plan(in time: UInt64) {
        due = cluster.now + time
        cluster.queue.add(.scriptedClientActs(self), at: cluster.now + time)
    }

    private func hear(_ answer: Answer, toCallOf began: Moment) {
        switch (answer, credentials) {
        case (.unknown, _), (.dropped, _), (.unsent, _), (.refused(.userEmpty), _): break
        case (_, .certificate): agenda.removeFirst()
        case (.token(let token), _): credentials = .token(token, user: name, asked: began)
        case (.refused(.invalidAuthToken), _):
            cluster.count(.tokenIsRefused)
            // Otherwise it tries the token again, perhaps at a member that has not heard of its end.
            if chance.happens(600) { credentials = .nobody }
        case (.refused(.permissionDenied), _): cluster.count(.permissionIsDenied)
        case (.refused(.authOldRevision), _): cluster.count(.accountsChangeUnderWrite)
        case (.put, .token) where cluster.referee.model.accounts.isEnabled: cluster.count(.userIsAllowed)
        default: break
        }
        let isResting = cluster.phase.isCalm || name == Accounts.root && agenda.isEmpty
        plan(in: chance.skewed(100, isResting ? 1_500_000 : 100_000))
    }

    private func drawCall() -> Operation {
        let needsToken = if case .nobody = credentials { true } else { false }
        if chance.happens(needsToken ? 600 : 30) {
            return .login(name, password: chance.pick(Self.passwords))
        }
        calls += 1
        let (key, wantsPrevious) = (chance.below(cluster.scenario.keys), chance.happens(300))
        let put = Operation.Put(key: key, value: Array("\(name).\(calls)".utf8), wantsPrevious: wantsPrevious)
        var query = Operation.Query(span: drawSpan(chance.below(cluster.scenario.keys)))
        switch chance.below(10) {
        case 0: return .account(.grantRole(chance.pick(Self.roles), to: name))
        case 1: return .delete(query.span, wantsPrevious: wantsPrevious)
        case 2, 3:
            let compare = Operation.Txn.Compare(key: key, relation: .greater, target: .version)
            let failure: [Operation.Txn.Step] = chance.happens(500) ? [.put(put)] : []
            return .transaction(.init(compares: [compare], success: [.range(query)], failure: failure))
        case 4, 5, 6: return .put(put)
        default:
            query.isStreamed = chance.happens(300)
            return .range(query)
        }
    }

    private func drawSpan(_ first: Int) -> Operation.KeySpan {
        let end = first + 1 + chance.below(cluster.scenario.keys - first)
        return Operation.KeySpan(first: first, end: chance.happens(300) ? nil : end)
    }

    /// Each key begins one permission only, because etcd replaces no later one with the same key.
    private func drawPermission() -> Operation.KeySpan {
        let keys = cluster.scenario.keys
        return chance.pick([
            .init(first: 0, end: keys / 2), .init(first: keys / 2, end: keys), .init(first: keys - 1),
        ])
    }

    private func introduction(of user: String, with role: String) -> [AccountChange] {
        [
            .addUser(user, password: Self.passwords[0]), .addRole(role), .grantRole(role, to: user),
            .grant(.both, drawPermission(), to: role),
        ]
    }

    private func drawChanges() -> [AccountChange] {
        let (user, role) = (chance.pick(Self.names), chance.pick(Self.roles))
        switch chance.below(12) {
        case 0: return [.disable, .enable]
        case 1: return [.deleteUser(user)] + introduction(of: user, with: role)
        case 2: return [.deleteRole(role)] + introduction(of: user, with: role)
        case 3, 4: return [.setPassword(user, password: chance.pick(Self.passwords))]
        case 5: return [.revokeRole(role, from: user)]
        case 6, 7: return [.grantRole(role, to: user)]
        case 8: return [.revoke(drawPermission(), from: role)]
        default: return [.grant(chance.pick(Accounts.Right.allCases), drawPermission(), to: role)]
        }
    }
}
