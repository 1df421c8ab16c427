// The calls on keys, for any `BytesConvertible`.

extension Client {
    @_disfavoredOverload
    public func get(
        _ key: some BytesConvertible, revision: Int64 = 0, keysOnly: Bool = false, countOnly: Bool = false,
        isSerializable: Bool = false
    ) async throws(EtcdError) -> GetResponse {
        try await get(
            .key(key.etcdBytes), revision: revision, keysOnly: keysOnly, countOnly: countOnly,
            isSerializable: isSerializable)
    }

    @_disfavoredOverload @discardableResult
    public func put(
        _ key: some BytesConvertible, _ value: some BytesConvertible, lease: LeaseID? = nil,
        returnsPrevious: Bool = false
    ) async throws(EtcdError) -> PutResponse {
        try await put(key.etcdBytes, value.etcdBytes, lease: lease, returnsPrevious: returnsPrevious)
    }

    @_disfavoredOverload @discardableResult
    public func delete(_ key: some BytesConvertible, returnsPrevious: Bool = false) async throws(EtcdError)
        -> DeleteResponse
    {
        try await delete(.key(key.etcdBytes), returnsPrevious: returnsPrevious)
    }

    @_disfavoredOverload @discardableResult
    public func update(
        _ key: some BytesConvertible, isolation: isolated (any Actor)? = #isolation,
        _ change: (Bytes?) throws -> any BytesConvertible
    ) async throws -> Bytes {
        try await update(key.etcdBytes) { old -> Bytes in try change(old).etcdBytes }
    }

    @_disfavoredOverload
    public func watch(
        _ key: some BytesConvertible, from revision: Int64? = nil, only kind: Event.Kind? = nil,
        returnsPrevious: Bool = false, reportsProgress: Bool = false
    ) async throws(EtcdError) -> Watch {
        try await watch(
            .key(key.etcdBytes), from: revision, only: kind, returnsPrevious: returnsPrevious,
            reportsProgress: reportsProgress)
    }

    @_disfavoredOverload
    public func view(_ key: some BytesConvertible) -> LiveView {
        view(.key(key.etcdBytes))
    }
}

extension LiveView.State {
    @_disfavoredOverload
    public subscript(key: some BytesConvertible) -> Bytes? {
        self[key.etcdBytes]
    }
}

extension KeyRange {
    @_disfavoredOverload
    public static func key(_ key: some BytesConvertible) -> KeyRange {
        .key(key.etcdBytes)
    }

    @_disfavoredOverload
    public static func prefix(_ prefix: some BytesConvertible) -> KeyRange {
        .prefix(prefix.etcdBytes)
    }

    @_disfavoredOverload
    public static func from(_ key: some BytesConvertible) -> KeyRange {
        .from(key.etcdBytes)
    }

    @_disfavoredOverload
    public static func range(from first: some BytesConvertible, to end: some BytesConvertible) -> KeyRange {
        .range(from: first.etcdBytes, to: end.etcdBytes)
    }
}

extension EtcdOperation {
    @_disfavoredOverload
    public static func get(
        _ key: some BytesConvertible, revision: Int64 = 0, keysOnly: Bool = false, countOnly: Bool = false,
        isSerializable: Bool = false
    ) -> EtcdOperation {
        get(
            .key(key.etcdBytes), revision: revision, keysOnly: keysOnly, countOnly: countOnly,
            isSerializable: isSerializable)
    }

    @_disfavoredOverload
    public static func put(
        _ key: some BytesConvertible, _ value: some BytesConvertible, lease: LeaseID? = nil,
        returnsPrevious: Bool = false
    ) -> EtcdOperation {
        put(key.etcdBytes, value.etcdBytes, lease: lease, returnsPrevious: returnsPrevious)
    }

    @_disfavoredOverload
    public static func delete(_ key: some BytesConvertible, returnsPrevious: Bool = false) -> EtcdOperation {
        delete(.key(key.etcdBytes), returnsPrevious: returnsPrevious)
    }
}

extension Condition {
    @_disfavoredOverload
    public static func value(
        of key: some BytesConvertible, _ relation: Relation, _ value: some BytesConvertible
    ) -> Condition {
        .value(of: key.etcdBytes, relation, value.etcdBytes)
    }

    @_disfavoredOverload
    public static func version(of key: some BytesConvertible, _ relation: Relation, _ version: Int64)
        -> Condition
    {
        .version(of: key.etcdBytes, relation, version)
    }

    @_disfavoredOverload
    public static func createRevision(of key: some BytesConvertible, _ relation: Relation, _ revision: Int64)
        -> Condition
    {
        .createRevision(of: key.etcdBytes, relation, revision)
    }

    @_disfavoredOverload
    public static func modRevision(of key: some BytesConvertible, _ relation: Relation, _ revision: Int64)
        -> Condition
    {
        .modRevision(of: key.etcdBytes, relation, revision)
    }

    @_disfavoredOverload
    public static func lease(of key: some BytesConvertible, _ relation: Relation, _ lease: LeaseID)
        -> Condition
    {
        .lease(of: key.etcdBytes, relation, lease)
    }

    @_disfavoredOverload
    public static func exists(_ key: some BytesConvertible) -> Condition {
        .exists(key.etcdBytes)
    }

    @_disfavoredOverload
    public static func isMissing(_ key: some BytesConvertible) -> Condition {
        .isMissing(key.etcdBytes)
    }
}
