import EtcdClient

/// Uses of the library that need a real server.
struct Uses {
    let endpoint: String
    let client: Client

    func run(_ name: String, _ number: Int) async throws {
        if let work = TimedWork(rawValue: name) { return print(try await work.run(number, with: client)) }
        switch name {
        case "workers":
            try await concurrently(number) {
                try await Client(endpoint).workQueue("jobs").work(timeToLive: .seconds(600)) {
                    print($0.value)
                }
            }
        case "observers":
            let leaders = client.leaders(of: "election")
            try await concurrently(number) { for try await leader in leaders { print(leader.value) } }
        case "strings":
            try await keys("key", "value")
            try await coordination("name", "value")
        default: try await extremes()
        }
    }

    private func concurrently(_ count: Int, _ body: @escaping @Sendable () async throws -> Void) async throws
    {
        try await withThrowingDiscardingTaskGroup { group in
            for _ in 0..<count { group.addTask { try await body() } }
        }
    }

    private func keys(_ key: String, _ value: String) async throws {
        var updates = try await client.watch(key).makeAsyncIterator()
        try await client.put(key, value)
        print(try await updates.next()?.events.map(\.keyValue.value) ?? [])
        let conditions: [Condition] = [
            .exists(key), .isMissing(value), .value(of: key, .equal, value), .version(of: key, .equal, 1),
            .createRevision(of: key, .greater, 0), .modRevision(of: key, .greater, 0),
            .lease(of: key, .equal, LeaseID(rawValue: 0)),
        ]
        try await client.transaction(
            if: conditions, then: [.put(key.dropLast(), Bytes(value)), .get(key), .delete(value)])
        try await client.update(key) { ($0?.text ?? "") + "s" }
        for range: KeyRange in [.key(key), .prefix(key.dropLast()), .from(key), .range(from: "a", to: key)] {
            print(try await client.get(range).map(\.key).sorted(by: >))
        }
        for try await state in client.view(key).prefix(1) { print(state[key] ?? "") }
        print(try await client.delete(key).deleted, try await client.get(key).count)
        // These need the calls that take `Bytes`.
        try await client.put(.init(key), .init([0]))
        print(["a", "b"].map(Condition.exists).count, [EtcdOperation.get("a")].count)
    }

    private func coordination(_ name: String, _ value: String) async throws {
        try await client.lock(name).unlock()
        try await client.withLock(name) { _ in print(try await client.tryLock(name) == nil) }
        try await client.campaign(in: name, as: value).resign()
        try await client.whileLeading(name, as: name) { leader in
            try await leader.proclaim(value)
            for try await seen in client.leaders(of: name).prefix(1) { print(seen.value) }
            try await leader.resign()
        }
        try await client.withRegistration(name, value) { print(try await client.leader(of: name) == nil) }
        try await client.workQueue(name).add(value)
        try await client.workQueue(name).withNext { print($0.value) }
    }

    /// Each of these may fail, but none may crash.
    private func extremes() async throws {
        let long = Duration.seconds(Int64.max) * 4
        for (time, number) in [(long, Int.max), (.zero, 0), (.zero - long, .min), (.seconds(9e9), -1)] {
            var configuration = Configuration(endpoints: [endpoint, endpoint])
            (configuration.dialTimeout, configuration.keepaliveTime) = (time, time)
            (configuration.keepaliveTimeout, configuration.answerBytesMax) = (time, number)
            _ = try? await Client(configuration).put("key", "value")
            configuration.timeout = time
            _ = try? await Client(configuration).update("key") { _ in "" }
            try? await client.withLock("", timeToLive: time) { _ in }
            _ = try? await client.get("key", limit: Int64(number), revision: Int64(number))
            _ = try? await client.watch("", from: Int64(number))
        }
        print(EtcdError(.unavailable, "made by a test").isTransient)
    }
}
