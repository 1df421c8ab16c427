import Wire

/// A write as an apiserver makes it: a Txn on the mod revision, which otherwise returns the key as it is.
struct GuardedWrite {
    let hasSucceeded: Bool
    /// That of the write; after a conflict the key's mod revision, or 0 if the key is gone.
    let revision: Int64

    /// Reads a TxnResponse.
    init?(response bytes: borrowing RawSpan) {
        guard let fields = try? Fields(decoding: bytes) else { return nil }
        hasSucceeded = fields.number(2) != 0
        let source = hasSucceeded ? fields.message(1) : fields.message(3)?.message(1)?.message(2)
        revision = source?.number(3) ?? 0
    }

    /// Writes the TxnRequest. It deletes the key if `value` is nil.
    static func request(
        _ key: [UInt8], _ value: ArraySlice<UInt8>?, lease: Int64 = 0, ifAt revision: Int64,
        into request: inout [UInt8]
    ) {
        var compare: [UInt8] = []
        compare.appendField(2, 2 as UInt64)  // target MOD; result EQUAL is 0
        compare.appendField(3, always: key)
        compare.appendField(6, always: UInt64(bitPattern: revision))
        request.appendField(1, always: compare)
        var inner: [UInt8] = []
        inner.appendField(1, always: key)
        var success: [UInt8] = []
        if let value {
            var put = inner
            put.appendField(2, always: Array(value))
            put.appendField(3, lease)
            success.appendField(2, always: put)
        } else {
            success.appendField(3, always: inner)  // RequestOp.request_delete_range
        }
        request.appendField(2, always: success)
        var failure: [UInt8] = []
        failure.appendField(1, always: inner)  // RequestOp.request_range: what is there instead
        request.appendField(3, always: failure)
    }
}
