extension Client {
    /// Reads a key, writes what `change` makes of its value, and returns that. If another client has written
    /// in between, `change` is called again. It gets nil for a missing key. The key keeps its lease.
    ///
    /// A change is never written twice. After an error with `isOutcomeUnknown` it may have been written once.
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
        let isUnchanged = Condition.modRevision(of: key, .equal, stored?.modRevision ?? 0)
        var lostResponse: EtcdError?
        let isWritten = try await retrying(within: timeout) { () async throws(EtcdError) in
            do throws(EtcdError) {
                return try await transaction(
                    if: [isUnchanged], then: [.put(key, value, lease: stored?.lease)]
                ).succeeded
            } catch {
                if error.isOutcomeUnknown { lostResponse = error }
                // A key that was written and then deleted looks unchanged, so it is not created again.
                if error.isOutcomeUnknown, stored == nil { return false }
                throw error
            }
        }
        // The conflict may be with this very write.
        if !isWritten, let lostResponse {
            throw EtcdError(
                lostResponse.code == .unknown ? .deadlineExceeded : lostResponse.code,
                "\(lostResponse.message); the update may or may not be written",
                connectionFailure: lostResponse.connectionFailure, isOutcomeUnknown: true)
        }
        return isWritten
    }
}
