/// The answer to one applied entry, for the member that proposed it.
///
/// `revision` is the one for the header of the response: the new revision if something changed, otherwise the
/// present one. The bytes follow the header in the response, which Services writes.
package enum Outcome: Sendable, Equatable {
    /// `previous` is the stored KeyValue before the put, if the request asked for it and there was one.
    case put(revision: Int64, previous: [UInt8]?)
    /// `previous` contains the deleted KeyValues in the order of their keys, if the request asked for them.
    case deleteRange(revision: Int64, deleted: Int64, previous: [[UInt8]])
    /// `response` is a TxnResponse without its header.
    case txn(revision: Int64, response: [UInt8])
    /// A write whose answer lists pairs, other than one small previous pair outside a Txn. Whoever gets this
    /// reads or releases it.
    case deferred(DeferredAnswer)
    /// Reads below `compacted` fail from now on. The records are deleted later. A request with `physical` is
    /// answered after that.
    case compaction(revision: Int64, compacted: Int64)
    case leaseGrant(revision: Int64, id: Int64, ttl: Int64)
    case leaseRevoke(revision: Int64)
    case leaseCheckpoint(revision: Int64)
    /// `alarms` are those of the AlarmResponse.
    case alarm(revision: Int64, alarms: [AlarmRecord])
    /// A change of the configuration was applied. `member` is the changed member, or nil if it was removed;
    /// `all` contains all members, sorted by id.
    case members(member: ClusterMember?, all: [ClusterMember])
    case clusterVersion, memberAttributes, downgradeInfo
    case auth(AuthOutcome)
    case failure(StoreError)
}

/// The answers to the requests for authentication. `revision` is the present one of the keys.
package enum AuthOutcome: Sendable, Equatable {
    /// The answer has only a header.
    case done(revision: Int64)
    case status(revision: Int64, enabled: Bool, authRevision: UInt64)
    /// The sorted names of a user's roles, of all users, or of all roles.
    case names(revision: Int64, [[UInt8]])
    /// The encoded authpb.Permission messages of a role, in the order in which they are stored.
    case permissions(revision: Int64, [[UInt8]])
    /// A new token, which belongs to this revision of the users and roles. It is empty if the token still has
    /// to be signed.
    case token(revision: Int64, authRevision: UInt64, [UInt8])
}

/// An outcome, and the request that it answers.
package struct Reply: Sendable, Equatable {
    /// The id that the proposer gave to the request. `RequestIDs.loop(of:)` returns the event loop that waits
    /// for the answer.
    package var id: UInt64
    package var outcome: Outcome
    /// When this member learned that the entry is committed, in nanoseconds of the monotonic clock; 0 is
    /// unknown. Set by who applies the entries.
    package var committed: Int64 = 0

    package init(id: UInt64, outcome: Outcome) {
        self.id = id
        self.outcome = outcome
    }
}
