import Journal
import Raft
import Store

/// Says of which history some data is, and tells the peers of that history from all others.
///
/// A bootstrap and a restore each begin a history with a name of its own (`History`). A forced start begins
/// one too, but keeps that name, because members of etcd and of earlier releases must arrive at the same
/// one. It is known by the removals that it has written.
///
///     ──a──b──c──d──    the others
///           └──F──x──   the forced member: F removes the others, and says that b was kept
///
/// Data that ends at a or b belongs to both histories. Terms and indexes repeat behind b, so d and x have no
/// order.
package struct Provenance: Equatable, Sendable {
    /// How the history of a peer differs.
    package enum Difference: Equatable, Sendable {
        case otherCluster(UInt64, own: UInt64)
        case otherBootstrap
        /// It was forced to go on without this member, behind an entry that does not cover this data.
        /// `sharesMember` is false if none of its members is one of this data's.
        case forced(behind: EntryID, sharesMember: Bool)
        /// This data was forced to go on without it.
        case leftBehind
    }

    var clusterID: UInt64
    /// Nil if it is not known, and contradicts none.
    var history: History?
    var forcedRemovals: [MemberID: ForcedRemoval] = [:]
    var members: [MemberID] = []
    var removed: [MemberID] = []
    /// The member whose data it is. Nil for that of a whole cluster.
    var owner: MemberID?
    /// The end of its WAL. Nil if that is still written, or damaged.
    var last: EntryID?

    /// Nil if the peer is of this history, or of one that has all of this data.
    func difference(to peer: PeerReport.Running) -> Difference? {
        if peer.clusterID != clusterID { return .otherCluster(peer.clusterID, own: clusterID) }
        if let history, peer.history?.contradicts(history) == true { return .otherBootstrap }
        // A member that has applied nothing belongs to no history yet.
        if peer.members.isEmpty { return nil }
        let sharesMember = members.contains(where: peer.lists)
        // Of a forced start under etcd only those members know that have replayed its entries here. The
        // others have it as a plain removal.
        let missedByPeer = forcedRemovals.filter { id, removal in
            peer.forcedRemovals[id] != removal && !(removal.kept == .zero && sharesMember && !peer.lists(id))
        }
        guard let owner, !peer.lists(owner) else {
            // etcd keeps no forced removals, so only a member that is still listed proves a difference.
            return missedByPeer.keys.contains(where: peer.lists) ? .leftBehind : nil
        }
        let missedHere = peer.forcedRemovals.filter { id, removal in
            forcedRemovals[id] != removal && !(removal.kept == .zero && removed.contains(id))
        }
        guard let fork = missedHere.values.map(\.kept).min() else {
            return missedByPeer.isEmpty ? nil : .leftBehind
        }
        if missedByPeer.isEmpty, let last, last <= fork { return nil }
        return .forced(behind: fork, sharesMember: sharesMember)
    }
}

extension Provenance {
    init(_ peer: PeerReport.Running) {
        self.init(clusterID: peer.clusterID, history: peer.history, forcedRemovals: peer.forcedRemovals)
    }

    /// That of a member with this `history`, and with `last` at the end of its WAL if it has stopped. A state
    /// that is not proved yet has no history, so that it can be compared with any.
    package init(_ membership: Membership, history: History?, last: EntryID? = nil) {
        self.init(
            clusterID: membership.clusterID, history: history,
            forcedRemovals: history == nil ? [:] : membership.forcedRemovals,
            members: membership.members.map(\.id), removed: membership.removedIDs, owner: membership.localID)
        self.last = last
    }

    /// That of a data directory whose WAL has these ids.
    package init(_ survey: DirectorySurvey, of identity: LogMetadata) {
        // Files that are to be discarded anyway, or were never written to, hold nothing.
        let isSound = survey.mismatch == nil && survey.loss == nil
        let isDiscarded = survey.mark?.discardsState == true
        let stored = survey.newestState?.forcedRemovals ?? [:]
        self.init(
            clusterID: identity.clusterID, history: survey.history,
            forcedRemovals: stored.merging(ForcedRemoval.all(in: survey.unappliedChanges)) { $1 },
            members: survey.members.map(\.id), removed: survey.newestState?.removed ?? [],
            owner: identity.memberID,
            last: survey.holding?.last ?? (isSound || isDiscarded ? .zero : nil))
    }
}

extension Provenance.Difference {
    /// Completes "NAME, which …".
    var text: String {
        switch self {
        case .otherCluster(let id, let own):
            "is in cluster \(String(id, radix: 16)) and not in \(String(own, radix: 16))"
        case .otherBootstrap: "has data of another bootstrap or restore"
        case .forced(let fork, _): "has gone on by --force-new-cluster behind \(fork.text)"
        case .leftBehind: "has data that --force-new-cluster has left behind"
        }
    }
}

extension EntryID {
    var text: String { "term \(term.rawValue), index \(index.rawValue)" }
}
