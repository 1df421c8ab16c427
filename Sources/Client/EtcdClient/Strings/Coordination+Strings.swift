// Locks, elections, registrations and queues, for any `BytesConvertible`.

extension Client {
    @_disfavoredOverload
    public func lock(_ name: some BytesConvertible, timeToLive: Duration = .seconds(60))
        async throws(EtcdError) -> Lock
    {
        try await lock(name.etcdBytes, timeToLive: timeToLive)
    }

    @_disfavoredOverload
    public func tryLock(_ name: some BytesConvertible, timeToLive: Duration = .seconds(60))
        async throws(EtcdError) -> Lock?
    {
        try await tryLock(name.etcdBytes, timeToLive: timeToLive)
    }

    @_disfavoredOverload
    public func withLock<Result>(
        _ name: some BytesConvertible, timeToLive: Duration = .seconds(60),
        isolation: isolated (any Actor)? = #isolation, _ body: (Lock) async throws -> Result
    ) async throws -> Result {
        try await withLock(name.etcdBytes, timeToLive: timeToLive, body)
    }

    @_disfavoredOverload
    public func campaign(
        in election: some BytesConvertible, as value: some BytesConvertible,
        timeToLive: Duration = .seconds(60)
    ) async throws(EtcdError) -> Leadership {
        try await campaign(in: election.etcdBytes, as: value.etcdBytes, timeToLive: timeToLive)
    }

    @_disfavoredOverload
    public func whileLeading<Result>(
        _ election: some BytesConvertible, as value: some BytesConvertible,
        timeToLive: Duration = .seconds(60), isolation: isolated (any Actor)? = #isolation,
        _ body: (Leadership) async throws -> Result
    ) async throws -> Result {
        try await whileLeading(election.etcdBytes, as: value.etcdBytes, timeToLive: timeToLive, body)
    }

    @_disfavoredOverload
    public func leader(of election: some BytesConvertible) async throws(EtcdError) -> KeyValue? {
        try await leader(of: election.etcdBytes)
    }

    @_disfavoredOverload
    public func leaders(of election: some BytesConvertible) -> Leaders {
        leaders(of: election.etcdBytes)
    }

    @_disfavoredOverload
    public func withRegistration<Value>(
        _ key: some BytesConvertible, _ value: some BytesConvertible, timeToLive: Duration = .seconds(10),
        isolation: isolated (any Actor)? = #isolation, _ body: () async throws -> Value
    ) async throws -> Value {
        try await withRegistration(key.etcdBytes, value.etcdBytes, timeToLive: timeToLive, body)
    }

    @_disfavoredOverload
    public func workQueue(_ name: some BytesConvertible) -> WorkQueue {
        workQueue(name.etcdBytes)
    }
}

extension Leadership {
    @_disfavoredOverload
    public func proclaim(_ value: some BytesConvertible) async throws(EtcdError) {
        try await proclaim(value.etcdBytes)
    }
}

extension WorkQueue {
    @_disfavoredOverload
    public func add(_ value: some BytesConvertible) async throws(EtcdError) {
        try await add(value.etcdBytes)
    }
}
