import Raft
import Replication

/// A run in which the faults end only for a majority, which has to serve soon all the same.
///
/// Source: the liveness mode of TigerBeetle's simulator.
struct LivenessScenario {
    /// What has just happened when the majority is chosen.
    enum Opening: CaseIterable {
        /// The leader has begun to send a snapshot. The receiver is in the majority, and the leader is not.
        case transfer
        /// The leader has stopped in good order, beside a voter of a higher and one of a lower priority.
        case stop
        /// The only voter with a priority has started, and is not in the majority.
        case preferredVoter
        /// Whatever the faults have left.
        case faults
    }

    /// What becomes of the members outside the majority.
    enum Fate: CaseIterable {
        case frozen
        /// Few of their messages pass, and their snapshots move without ever arriving.
        case trickling
        /// They are cut off from each other, and each from one member of the majority.
        case halfConnected
        case crashLoop
        /// Their disk, their apply worker or their event loop hangs.
        case stalled
        /// They hear no other member, but their clients reach them.
        case cutOff
    }

    let opening: Opening
    let fate: Fate
    let isCourteous: Bool
    /// Whether the members run with --initial-cluster-state=auto and --members-file once the faults begin.
    let isAutomatic: Bool

    /// Seeds 5, 13, 21 and so on have the openings in turn. It is nil for others.
    init?(seed: UInt64) {
        guard seed % 8 == 5 else { return nil }
        var chance = Chance(seed: ~seed)
        opening = Opening.allCases[Int(seed / 8) % Opening.allCases.count]
        fate = opening == .preferredVoter ? .halfConnected : chance.pick(Fate.allCases)
        isCourteous = opening == .stop || opening == .preferredVoter || chance.happens(500)
        isAutomatic = chance.happens(500)
    }

    /// So many of the first members have the priority 1, and the others 0. Nil if priorities are drawn.
    var preferredCount: Int? {
        switch opening {
        case .stop: 2
        case .preferredVoter: 1
        case .transfer, .faults: nil
        }
    }
}

extension Scenario {
    /// Takes back what would keep a majority of etcd from serving too. Without pre-vote, a member that hears
    /// no leader deposes every one. After a change of the members, some would not know who is a majority.
    mutating func allowLiveness() {
        (isPreVoting, restartPermille, damagesMajority) = (true, 1_000, false)
        (voters, electionTicks, wildTime) = (max(voters, 3), 10, min(wildTime, 12_000_000))
        // A member that lost its files would be replaced, which is a change of the members.
        if liveness?.isAutomatic == true { damageInterval = 0 }
        guard liveness?.opening == .transfer else { return }
        (segmentSize, snapshotCounts, snapshotTime) = (2 << 10, [20], 20_000)
        (replica.catchUpEntries, replica.compactionStride) = (5, 1)
    }
}
