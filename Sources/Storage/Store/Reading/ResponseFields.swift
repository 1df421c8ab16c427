import EtcdAPI
import Wire

/// The parts of responses that surround the pairs.
extension [UInt8] {
    /// Appends the fields that end a RangeResponse.
    mutating func appendTotals(more: Bool, count: Int64) {
        appendField(RangeResponse.Field.more, more)
        appendField(RangeResponse.Field.count, count)
    }

    /// Appends a ResponseOp of a TxnResponse, whose field `kind` is `message`.
    mutating func appendOperation(_ kind: Int, _ message: [UInt8]) {
        appendOperationHead(kind, size: message.count)
        append(contentsOf: message)
    }

    /// Appends what comes before such a message of `size` bytes.
    mutating func appendOperationHead(_ kind: Int, size: Int) {
        appendBytesTag(TxnResponse.Field.responses)
        appendVarint(UInt64(1 + varintSize(UInt64(size)) + size))
        appendBytesTag(kind)
        appendVarint(UInt64(size))
    }

    /// Begins such a message. Its header has only the revision, and that of a nested Txn is empty.
    mutating func appendOperationStart(revision: Int64 = 0, deleted: Int64 = 0) {
        appendResponseHeader(identity: [], revision: revision, raftTerm: 0)
        appendField(DeleteRangeResponse.Field.deleted, deleted)
    }
}
