extension Client {
    /// Reads a key, writes what `change` makes of its value, and returns that. If another client has written
    /// in between, `change` is called again. It gets nil for a missing key. The key keeps its lease.
    ///
    /// A change is never written twice. After a transient error it may have been written once.
    @discardableResult
    public func update(
        _ key: Bytes, isolation: isolated (any Actor)? = #isolation, _ change: (Bytes?) throws -> Bytes
    ) async throws -> Bytes {
        while true {
            let stored = try await read(.key(key), within: timeout).first
            let value = try change(stored?.value)
            if try await put(key, value, replacing: stored) { return value }
        }
    }

    /// Returns false if the key has changed, and this value has certainly not been written.
    private func put(
        _ key: Bytes, _ value: Bytes, replacing stored: KeyValue?
    ) async throws(EtcdError) -> Bool {
        var lostResponse: EtcdError?
        let response = try await retrying(within: timeout) { () async throws(EtcdError) in
            do throws(EtcdError) {
                return try await transaction(
                    if: [.modRevision(of: key, .equal, stored?.modRevision ?? 0)],
                    then: [.put(key, value, lease: stored?.lease)])
            } catch {
                if !error.isOverload { lostResponse = error }
                throw error
            }
        }
        // The conflict may be with this very write.
        if !response.succeeded, let lostResponse { throw lostResponse }
        return response.succeeded
    }
}
