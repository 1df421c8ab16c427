/// Field numbers of the messages that are read or written in pieces, with Wire.
/// Every one of these messages has its ResponseHeader, where it has one, as field 1.

extension KeyValue {
    package enum Field {
        package static let key = 1
        package static let createRevision = 2
        package static let modRevision = 3
        package static let version = 4
        package static let value = 5
        package static let lease = 6
    }
}

extension Event {
    package enum Field {
        package static let type = 1
        package static let kv = 2
        package static let prevKv = 3
    }
}

extension RangeResponse {
    package enum Field {
        package static let header = 1
        package static let kvs = 2
        package static let more = 3
        package static let count = 4
    }
}

extension RangeStreamResponse {
    package enum Field {
        package static let rangeResponse = 1
    }
}

extension PutResponse {
    package enum Field {
        package static let header = 1
        package static let prevKv = 2
    }
}

extension DeleteRangeResponse {
    package enum Field {
        package static let header = 1
        package static let deleted = 2
        package static let prevKvs = 3
    }
}

extension RequestOp {
    package enum Field {
        package static let requestRange = 1
        package static let requestPut = 2
        package static let requestDeleteRange = 3
        package static let requestTxn = 4
    }
}

extension TxnRequest {
    package enum Field {
        package static let compare = 1
        package static let success = 2
        package static let failure = 3
    }
}

extension ResponseOp {
    package enum Field {
        package static let responseRange = 1
        package static let responsePut = 2
        package static let responseDeleteRange = 3
        package static let responseTxn = 4
    }
}

extension TxnResponse {
    package enum Field {
        package static let header = 1
        package static let succeeded = 2
        package static let responses = 3
    }
}

extension WatchResponse {
    package enum Field {
        package static let header = 1
        package static let watchID = 2
        package static let created = 3
        package static let canceled = 4
        package static let compactRevision = 5
        package static let cancelReason = 6
        package static let fragment = 7
        package static let events = 11
    }
}

extension LeaderResponse {
    package enum Field {
        package static let header = 1
        package static let kv = 2
    }
}

extension LeaseGrantRequest {
    package enum Field {
        package static let ttl = 1
        package static let id = 2
    }
}

extension LeaseGrantResponse {
    package enum Field {
        package static let id = 2
        package static let ttl = 3
    }
}

extension LeaseRevokeRequest {
    package enum Field {
        package static let id = 1
    }
}

extension LeaseKeepAliveResponse {
    package enum Field {
        package static let id = 2
        package static let ttl = 3
    }
}

extension LeaseCheckpointRequest {
    package enum Field {
        package static let checkpoints = 1
    }
}

extension LeaseCheckpoint {
    package enum Field {
        package static let id = 1
        package static let remainingTTL = 2
    }
}

extension LeaseTimeToLiveResponse {
    package enum Field {
        package static let keys = 5
    }
}

extension LeaseLeasesResponse {
    package enum Field {
        package static let leases = 2
    }
}

extension LeaseStatus {
    package enum Field {
        package static let id = 1
    }
}

extension CompactionRequest {
    package enum Field {
        package static let revision = 1
    }
}

// Entries of etcd may have texts that are not UTF-8, which the generated messages refuse.

extension MembershipClusterVersionSetRequest {
    package enum Field {
        package static let version = 1
    }
}

extension MembershipClusterMemberAttrSetRequest {
    package enum Field {
        package static let memberID = 1
        package static let attributes = 2
    }
}

extension MembershipAttributes {
    package enum Field {
        package static let name = 1
        package static let clientURLs = 2
    }
}

extension MembershipDowngradeInfoSetRequest {
    package enum Field {
        package static let enabled = 1
        package static let version = 2
    }
}
