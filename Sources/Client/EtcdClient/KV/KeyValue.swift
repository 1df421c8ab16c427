import EtcdAPI

/// A key as it is at some revision.
public struct KeyValue: Hashable, Sendable {
    public var key: Bytes
    public var value: Bytes
    /// The revision that created the key, and the one that wrote it last.
    public var createRevision: Int64
    public var modRevision: Int64
    /// How often the key was written since it was created.
    public var version: Int64
    /// The lease that the key ends with; nil: none.
    public var lease: LeaseID?
}

extension KeyValue {
    init(_ stored: EtcdAPI.KeyValue) {
        key = Bytes(stored.key)
        value = Bytes(stored.value)
        createRevision = stored.createRevision
        modRevision = stored.modRevision
        version = stored.version
        lease = stored.lease == 0 ? nil : LeaseID(rawValue: stored.lease)
    }
}

/// What a read found, in order.
public struct GetResponse: Sendable, RandomAccessCollection {
    /// The revision of the store when it answered.
    public let revision: Int64
    /// How many keys there are in the range, whatever the limit left of them.
    public let total: Int64
    /// The limit cut the result.
    public let more: Bool
    private let keyValues: [KeyValue]

    init(_ response: RangeResponse, revision: Int64? = nil) {
        self.revision = revision ?? response.header.revision
        total = response.count
        more = response.more
        keyValues = response.kvs.map(KeyValue.init)
    }

    init(encoded: [UInt8]) throws(EtcdError) {
        let list = try ListMessage(encoded, list: RangeResponse.Field.kvs)
        let response: RangeResponse = try decoded(list.outline)
        (revision, total, more) = (response.header.revision, response.count, response.more)
        keyValues = try list.keyValues()
    }

    public var startIndex: Int { 0 }
    public var endIndex: Int { keyValues.count }
    public subscript(position: Int) -> KeyValue { keyValues[position] }
}

/// What a write did.
public struct PutResponse: Sendable {
    /// The revision that the write made.
    public let revision: Int64
    /// The key as it was before, where that was asked for and it existed.
    public let previous: KeyValue?

    init(_ response: EtcdAPI.PutResponse, revision: Int64? = nil) {
        self.revision = revision ?? response.header.revision
        previous = response.hasPrevKv ? KeyValue(response.prevKv) : nil
    }
}

/// What a deletion did.
public struct DeleteResponse: Sendable {
    public let revision: Int64
    /// How many keys were deleted.
    public let deleted: Int64
    /// The keys as they were before, where that was asked for.
    public let previous: [KeyValue]

    init(_ response: DeleteRangeResponse, revision: Int64? = nil) {
        self.revision = revision ?? response.header.revision
        deleted = response.deleted
        previous = response.prevKvs.map(KeyValue.init)
    }
}
