import Raft

/// Decides which segments of the WAL a leader keeps for other members, so that one snapshot is enough.
///
/// A member claims the entries behind its log for as long as it answers. One that is sent a snapshot claims
/// those behind the snapshot, and may be silent for minutes while it loads that. Without a claim:
///
/// 1. A snapshot takes a minute to send and to load. The leader makes six more meanwhile.
/// 2. Each of them removes segments, and with them the entries behind the first one.
/// 3. The member needs another snapshot, and so on until the load ends.
///
/// The followers keep the entries behind a snapshot too, so that a change of leader costs no second one. The
/// next leader goes on announcing them until the member has caught up.
package struct SegmentClaims {
    /// The election timeouts for which a silent member keeps its claim, without and with a snapshot.
    private static let silenceMax: UInt64 = 1
    private static let silenceAfterSnapshotMax: UInt64 = 300
    /// The election timeouts for which the claim of a leader outlasts its last heartbeat.
    private static let inheritanceMax: UInt64 = 10

    private struct Claimant {
        var silentTicks: UInt64 = 0
        /// The index of the snapshot that the member is sent or was sent, until it has caught up.
        var snapshot: LogIndex?
        /// What an earlier leader has announced, while the member lags. A follower that is full answers no
        /// append, so a new leader may not learn for a minute where its log ends.
        var inherited: LogIndex?

        var isAnnounced: Bool { snapshot != nil || inherited != nil }
    }

    private let electionTicks: UInt64
    private var claimants: [MemberID: Claimant] = [:]
    /// The newest snapshot that the WAL was told to record. No segment behind it is removed in any case.
    package private(set) var recorded: LogIndex
    /// What `changed` has returned last.
    package private(set) var indexes: [LogIndex] = []
    /// Whether one of them is that of a member which has not caught up since its snapshot. Only the free
    /// space bounds the claims then, because another snapshot would meet the same bound.
    package private(set) var followSnapshot = false
    /// On a leader, the lowest claim of a member that has not caught up since its snapshot.
    package private(set) var announced: LogIndex?
    private var inherited: (index: LogIndex, ticksLeft: UInt64)?

    package init(_ settings: Replica.Settings) {
        electionTicks = settings.node.electionTicks
        recorded = settings.lastSnapshot
    }

    /// Has to be called before the WAL records a snapshot, and `changed` between the two.
    package mutating func record(_ index: LogIndex) { recorded = max(recorded, index) }

    /// The member is going to get a snapshot at `index` or a later one.
    package mutating func sendsSnapshot(at index: LogIndex, to member: MemberID) {
        claimants[member] = Claimant(snapshot: index)
    }

    /// The snapshot for this member has not arrived.
    package mutating func snapshotFailed(for member: MemberID) { claimants[member]?.snapshot = nil }

    /// Has to be called with each claim that the leader announces.
    package mutating func inherit(_ index: LogIndex) {
        inherited = (index, Self.inheritanceMax * electionTicks)
    }

    /// Has to be called at each tick, with the progress of the members on a leader and with none elsewhere.
    /// `first` is the oldest entry in memory.
    package mutating func tick(_ progress: [Node.MemberProgress], first: LogIndex) {
        inherited?.ticksLeft -= 1
        if inherited?.ticksLeft == 0 { inherited = nil }
        if progress.isEmpty, let announced { inherit(announced) }
        if claimants.count > progress.count {
            claimants = claimants.filter { id, _ in progress.contains { $0.id == id } }
        }
        for member in progress {
            var claimant = claimants[member.id] ?? Claimant()
            let isHeard = member.isRecentlyActive || member.isInstallingSnapshot
            claimant.silentTicks = isHeard ? 0 : claimant.silentTicks + 1
            claimant.snapshot = claimant.snapshot ?? member.remarks.incomingSnapshot
            let lags = member.match + 1 < first
            claimant.inherited = lags ? claimant.inherited ?? inherited?.index : nil
            if let snapshot = claimant.snapshot, member.match >= snapshot, !lags { claimant.snapshot = nil }
            claimants[member.id] = claimant
        }
        announced = progress.filter { claimants[$0.id]?.isAnnounced == true }.compactMap(claim(of:)).min()
    }

    /// Returns the indexes from which members need the WAL, unless they are the same as before.
    package mutating func changed(by progress: [Node.MemberProgress]) -> [LogIndex]? {
        // A leader that has stepped down inherits its own claim only at its next tick.
        let own = progress.isEmpty ? [announced] : progress.map(claim(of:))
        let present = (own + [inherited?.index]).compactMap(\.self).filter { $0 < recorded }
        let isAfterSnapshot =
            inherited != nil || announced != nil || claimants.values.contains(where: \.isAnnounced)
        let follows = !present.isEmpty && isAfterSnapshot
        guard present != indexes || follows != followSnapshot else { return nil }
        (indexes, followSnapshot) = (present, follows)
        return present
    }

    private func claim(of member: Node.MemberProgress) -> LogIndex? {
        let claimant = claimants[member.id] ?? Claimant()
        let silenceMax = claimant.snapshot == nil ? Self.silenceMax : Self.silenceAfterSnapshotMax
        guard claimant.silentTicks <= silenceMax * electionTicks else { return nil }
        return claimant.snapshot.map { max($0, member.match) }
            ?? (member.match > LogIndex(0) ? member.match : claimant.inherited)
    }
}
