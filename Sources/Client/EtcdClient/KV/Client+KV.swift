import EtcdAPI

/// Keys and their values.
extension Client {
    /// Reads keys, by default the newest values in the order of the keys.
    ///
    /// `revision`: as it was then. `isSerializable`: from the state of the member asked, which may be behind.
    public func get(
        _ range: KeyRange, limit: Int64 = 0, revision: Int64 = 0, order: EtcdOperation.Order? = nil,
        keysOnly: Bool = false, countOnly: Bool = false, isSerializable: Bool = false
    ) async throws(EtcdError) -> GetResponse {
        let operation = EtcdOperation.get(
            range, limit: limit, revision: revision, order: order, keysOnly: keysOnly, countOnly: countOnly,
            isSerializable: isSerializable)
        guard case .requestRange(let request) = operation.request else {
            fatalError("This operation was made as a get, but its request is no range.")
        }
        return try GetResponse(encoded: await ask(.range, encoded: encoded(request), within: timeout))
    }

    /// Writes a key.
    ///
    /// `lease`: the key ends with it; without one it stays. `returnsPrevious`: the answer has the key as it
    /// was.
    @discardableResult
    public func put(
        _ key: Bytes, _ value: Bytes, lease: LeaseID? = nil, returnsPrevious: Bool = false
    ) async throws(EtcdError) -> PutResponse {
        let operation = EtcdOperation.put(key, value, lease: lease, returnsPrevious: returnsPrevious)
        guard case .requestPut(let request) = operation.request else {
            fatalError("This operation was made as a put, but its request is no put.")
        }
        return PutResponse(try await ask(.put, request))
    }

    /// Deletes keys.
    @discardableResult
    public func delete(
        _ range: KeyRange, returnsPrevious: Bool = false
    ) async throws(EtcdError) -> DeleteResponse {
        let operation = EtcdOperation.delete(range, returnsPrevious: returnsPrevious)
        guard case .requestDeleteRange(let request) = operation.request else {
            fatalError("This operation was made as a delete, but its request is no delete.")
        }
        return DeleteResponse(try await ask(.deleteRange, request))
    }

    /// Does the first operations if all conditions hold, else the second, all at one revision.
    @discardableResult
    public func transaction(
        if conditions: [Condition] = [], then success: [EtcdOperation], else failure: [EtcdOperation] = []
    ) async throws(EtcdError) -> TransactionResponse {
        TransactionResponse(try await ask(.txn, TxnRequest(conditions, success, failure)))
    }

    /// Forgets what was before `revision`: earlier ones cannot be read or watched any more.
    ///
    /// `isPhysical`: returns only when the space is free for new data.
    public func compact(to revision: Int64, isPhysical: Bool = false) async throws(EtcdError) {
        var request = CompactionRequest()
        request.revision = revision
        request.physical = isPhysical
        let _: CompactionResponse = try await ask(.compact, request)
    }

    /// A read that the server answers in pieces (3.7), put together.
    package func stream(_ request: RangeRequest) async throws(EtcdError) -> RangeResponse {
        var whole = RangeResponse()
        let reader = StreamReader(self, .rangeStream, [encoded(request)])
        while let message = try await reader.next() {
            let piece = (try decoded(message) as RangeStreamResponse).rangeResponse
            if piece.hasHeader { whole.header = piece.header }
            whole.kvs += piece.kvs
            whole.more = piece.more
            whole.count = piece.count
        }
        return whole
    }
}
