import FoundationEssentials

extension Client {
    /// Keeps a key in the store while `body` runs. If the key is deleted, or expires during an outage, it is
    /// put again as soon as that is possible, and `body` runs on meanwhile.
    ///
    /// `timeToLive`: how long the key stays if this program dies.
    public func withRegistration<Value>(
        _ key: Bytes, _ value: Bytes, timeToLive: Duration = .seconds(10),
        isolation: isolated (any Actor)? = #isolation, _ body: () async throws -> Value
    ) async throws -> Value {
        let first = try await register(key, value, timeToLive)
        let keeping = Task {
            var current = first
            while !Task.isCancelled {
                await current.ended()
                // The old lease is left to expire, so a key that has outlived the outage never disappears.
                if let next = try? await register(key, value, timeToLive) { current = next }
                await rest(Transport.pauseMax)
            }
            await current.lease.release()
        }
        let result: Result<Value, any Error>
        do { result = .success(try await body()) } catch { result = .failure(error) }
        keeping.cancel()
        await keeping.value
        return try result.get()
    }

    /// Registers an address of a service while `body` runs, in the form that Go's `naming/endpoints` and its
    /// resolver for gRPC read. The key is `service/address`.
    public func withRegistration<Value>(
        of service: String, at address: String, timeToLive: Duration = .seconds(10),
        isolation: isolated (any Actor)? = #isolation, _ body: () async throws -> Value
    ) async throws -> Value {
        let value = Bytes(try JSONEncoder().encode(RegisteredEndpoint(address: address)))
        return try await withRegistration("\(service)/\(address)", value, timeToLive: timeToLive, body)
    }

    /// The sorted addresses of a service, now and after each change. Values of another form are left out.
    public func addresses(of service: String) -> some AsyncSequence<[String], EtcdError> & Sendable {
        Addresses(client: self, service: service)
    }

    private func register(
        _ key: Bytes, _ value: Bytes, _ timeToLive: Duration
    ) async throws(EtcdError) -> LeasedKey {
        try await acquire(timeToLive: timeToLive) { lease async throws(EtcdError) in
            try await lease.hold(key, value, if: [])
        }
    }
}

/// Source: etcd client/v3/naming/endpoints/internal/update.go. Go reads a missing `Op` as an addition.
struct RegisteredEndpoint: Codable {
    enum CodingKeys: String, CodingKey { case address = "Addr" }

    let address: String
}
