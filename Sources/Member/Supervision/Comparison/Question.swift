import Raft
import Recovery
import Store

/// One step of a `Comparison`, which the driver puts to a peer or to this member itself.
package struct Question: Equatable {
    package enum Subject: Equatable {
        /// The member responds with `caughtUp` when it has applied all that is committed.
        case readIndex
        /// HashKV. Revision 0 stands for the current one.
        case hash(revision: Int64)
        /// The revision of an etcd that is not asked for a hash.
        case status
        case authRevision
        /// The peer's report, which has its members and its history.
        case report
    }

    package enum Response {
        case caughtUp
        case hash(KeysHash)
        /// The member has compacted that revision, or does not have it yet.
        case refusal
        case status(revision: Int64, isCurrent: Bool)
        case authRevision(UInt64)
        case report(PeerReport)
    }

    package let subject: Subject
    /// Nil for this member.
    package let peer: ClusterMember?
    /// Nil for a question of `LeaderPreference`.
    let trigger: CorruptionChecks.Trigger?
    /// The place of its comparison among those of the trigger. Nil for the own hash that they share.
    let place: Int?
}

/// The result of HashKV.
package struct KeysHash: Equatable, Sendable {
    package var hash: UInt32
    /// -1 when the store was never compacted.
    package var compactRevision: Int64
    package var hashRevision: Int64
    /// Whether the member has no key. Only this member tells that.
    package var isKeyless = false

    package init(hash: UInt32, compactRevision: Int64, hashRevision: Int64) {
        (self.hash, self.compactRevision, self.hashRevision) = (hash, compactRevision, hashRevision)
    }
}
