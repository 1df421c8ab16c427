/// Chooses the next request of a client. The mixture depends on the seed.
///
/// Every value is written only once in a run, so that a read shows by which write the key was set.
struct Workload {
    private let client: Int
    private let scenario: Scenario
    private var chance: Chance
    /// Weights of the kinds below.
    private var weights: [Int]
    private var leases: [Int64] = []
    /// Leases that the client had. Others may still use them, because they do not know that the leases have
    /// ended.
    private var ended: [Int64] = []
    private var leaseCount: Int64 = 0
    private var written = 0
    /// The newest revision that this client was told.
    private var revision: Int64 = 1
    /// The newest state it saw of some key, for compare-and-swap.
    private var known: Pair?

    init(client: Int, scenario: Scenario, chance: Chance) {
        self.client = client
        self.scenario = scenario
        self.chance = chance
        weights = [30, 20, 8, 6, 15, 4, 2, 8, 1, 3]
        for kind in weights.indices { weights[kind] *= self.chance.pick([0, 1, 1, 1, 3]) }
        weights[0] += 1
        // This client works with leases, and always has some.
        if self.chance.happens(250) { weights = [4, 0, 0, 0, 0, 6, 4, 60, 0, 0] }
    }

    mutating func next(in cluster: Cluster) -> Operation {
        if scenario.lasting?.isLight(client) == true {
            return .put(Operation.Put(key: 0, value: Array(value().prefix(12))))
        }
        if let lasting = cluster.lasting { return lasting.nextCompaction() ?? lastingPut() }
        var draw = chance.below(weights.reduce(0, +))
        var kind = 0
        while draw >= weights[kind] {
            draw -= weights[kind]
            kind += 1
        }
        let isCalm = cluster.phase == .calm
        switch kind {
        case 0: return .put(put())
        case 1: return .range(query())
        case 2: return .range(query(isSerializable: true))
        case 3: return .delete(span(), wantsPrevious: chance.happens(500))
        case 4: return .transaction(transaction())
        case 5: return grant()
        case 6: return leases.isEmpty ? grant() : .revoke(lease: chance.pick(leases))
        case 7: return keepAlive()
        case 8 where !cluster.scenario.isOld:
            return .compact(revision: max(1, revision - Int64(chance.below(30))))
        default: return isCalm ? .put(put()) : .range(oldQuery())
        }
    }

    /// A call of a `CarelessClient`: its request, its answer or its revision is large.
    mutating func large(in cluster: Cluster) -> Operation {
        revision = cluster.referee.calls.horizon.revision
        let isSerializable = chance.happens(500)
        var wide = query(isSerializable: isSerializable)
        wide.span = Operation.KeySpan(first: 0, end: scenario.keys)
        var steps: [Operation.Txn.Step] = [.range(wide)]
        switch chance.below(16) {
        case 0..<4: return .range(wide)
        case 4..<7:
            (wide.order, wide.modMin, wide.isStreamed) = (nil, 0, true)
            return .range(wide)
        case 7: return .delete(span(), wantsPrevious: true)
        case 8..<12: steps += (0..<chance.below(4)).map { _ in .range(query(isSerializable: isSerializable)) }
        case 12, 13: steps += self.steps() + [.range(wide)]
        default: steps += (chance.below(scenario.keys)..<scenario.keys).map { .put(put(key: $0)) }
        }
        let compares = chance.happens(300) ? [compare()] : []
        return .transaction(
            .init(compares: compares, success: steps.shuffled(using: &chance), failure: [.range(wide)]))
    }

    mutating func anyPut() -> Operation { .put(put(key: chance.below(scenario.keys))) }

    /// Whether it asks to keep a lease alive that this client knows to have ended.
    func isOfEndedLease(_ operation: Operation) -> Bool {
        if case .keepAlive(let lease) = operation { ended.contains(lease) } else { false }
    }

    /// The next attempt of a call that has ended so, or nil if the call is over. These are the rules of
    /// etcd's Go client (client/v3/retry.go): what was not sent is repeated, and after the status Unavailable
    /// so are reads and the calls about leases. That client lets the server choose the id of each grant.
    mutating func repetition(of operation: Operation, after answer: Answer) -> Operation? {
        switch (operation, answer) {
        case (_, .unsent), (.range, .unknown), (.revoke, .unknown), (.keepAlive, .unknown): operation
        case (.grant, .unknown): grant()
        default: nil
        }
    }

    mutating func finished(_ operation: Operation, _ answer: Answer) {
        revision = max(revision, answer.revision ?? 0)
        switch (operation, answer) {
        case (.range, .range(_, let found)):
            if let pair = found.pairs.first { known = pair }
        case (.grant(let lease, _), .granted): leases.append(lease)
        case (.revoke(let lease), .revoked), (.keepAlive(let lease), .renewed(0)):
            leases.removeAll { $0 == lease }
            ended.append(lease)
        default: break
        }
    }

    mutating func forget() { (leases, ended, revision, known) = ([], [], 1, nil) }

    private mutating func value() -> [UInt8] {
        written += 1
        var value = Array("\(client).\(written).".utf8)
        if chance.happens(50) { value += [UInt8](repeating: UInt8(ascii: "x"), count: chance.below(600)) }
        return value
    }

    private mutating func lastingPut() -> Operation {
        var value = value()
        value += [UInt8](repeating: 0, count: LastingScenario.valueSize - value.count)
        return .put(Operation.Put(key: chance.below(scenario.keys), value: value))
    }

    private mutating func put(key: Int? = nil) -> Operation.Put {
        var put = Operation.Put(key: key ?? chance.below(scenario.keys), value: value())
        if !leases.isEmpty, chance.happens(300) { put.lease = chance.pick(leases) }
        put.wantsPrevious = chance.happens(300)
        return put
    }

    private mutating func span() -> Operation.KeySpan {
        let first = chance.below(scenario.keys)
        if chance.happens(500) { return Operation.KeySpan(first: first) }
        return Operation.KeySpan(first: first, end: first + 1 + chance.below(scenario.keys - first))
    }

    private mutating func query(isSerializable: Bool = false) -> Operation.Query {
        var query = Operation.Query(span: span(), isSerializable: isSerializable)
        if chance.happens(200) { query.limit = 1 + chance.below(3) }
        if chance.happens(200) {
            query.order = (chance.pick(Operation.Query.SortTarget.allCases), chance.happens(500))
        }
        if chance.happens(100) { query.modMin = max(0, revision - Int64(chance.below(20))) }
        (query.isKeysOnly, query.isCountOnly) = (chance.happens(100), chance.happens(50))
        return query
    }

    private mutating func oldQuery() -> Operation.Query {
        var query = query(isSerializable: chance.happens(300))
        query.revision = max(1, revision + 1 - Int64(chance.below(20)))
        return query
    }

    private mutating func grant() -> Operation {
        leaseCount += 1
        let lease = Int64(client + 1) * 1_000_000 + leaseCount
        return .grant(
            lease: lease, ttl: max(scenario.minimumTTL, Int64(1 + chance.below(Int(scenario.ttlMax)))))
    }

    private mutating func keepAlive() -> Operation {
        if !ended.isEmpty, chance.happens(300) {
            return .keepAlive(lease: chance.pick(Array(ended.suffix(4))))
        }
        return leases.isEmpty ? grant() : .keepAlive(lease: chance.pick(leases))
    }

    private mutating func transaction() -> Operation.Txn {
        var compares: [Operation.Txn.Compare] = []
        if let known, chance.happens(600) {
            // Compare-and-swap of what was read last.
            compares.append(.init(key: known.key, relation: .equal, target: .mod, number: known.mod))
        }
        for _ in 0..<chance.below(2) { compares.append(compare()) }
        return Operation.Txn(compares: compares, success: steps(), failure: steps())
    }

    private mutating func compare() -> Operation.Txn.Compare {
        let relations: [Operation.Txn.Relation] = [.equal, .greater, .less, .notEqual]
        let targets: [Operation.Txn.Target] = [.version, .create, .mod, .value]
        var compare = Operation.Txn.Compare(
            key: chance.below(scenario.keys), relation: chance.pick(relations), target: chance.pick(targets))
        compare.number = compare.target == .version ? Int64(chance.below(4)) : revision - 5
        compare.value = Array("\(chance.below(3)).".utf8)
        return compare
    }

    /// Up to three operations; the keys they change do not overlap, as etcd demands.
    private mutating func steps() -> [Operation.Txn.Step] {
        var steps: [Operation.Txn.Step] = []
        var first = chance.below(scenario.keys)
        for _ in 0..<chance.below(4) where first < scenario.keys {
            switch chance.below(4) {
            case 0: steps.append(.range(query()))
            case 1:
                let end = min(scenario.keys, first + 1 + chance.below(3))
                let span = Operation.KeySpan(first: first, end: end)
                steps.append(.delete(span, wantsPrevious: chance.happens(500)))
                first = end
            default:
                steps.append(.put(put(key: first)))
                first += 1
            }
        }
        return steps
    }
}
