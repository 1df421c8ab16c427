import Pacing
import Raft
import Replication

/// A run whose only fault is that some work cannot keep up with the writes. The pacer's MiB is a KiB in it,
/// so a value stands for a MiB, and the whole run for some gigabytes.
struct LastingScenario {
    enum Bottleneck: CaseIterable {
        /// A follower is away for most of the run, and replays the leader's WAL.
        case absence
        case compressor
        case archive
        /// A follower needs a snapshot that takes long, and the leader changes meanwhile.
        case transfer
        /// The disk of the database.
        case disk
        case hangingArchive
        /// After such a transfer the follower's database hangs for long, and the leader changes twice.
        case replay
        /// Whoever leads stalls now and then, and has long recovered when its turn would come again.
        case stalls
        /// After a while the database of one member gets slower than the flood. Or all are so from the start.
        case thinDisk

        var needsSnapshot: Bool { self == .transfer || self == .replay }
        /// In microseconds.
        var time: UInt64 { [.replay, .stalls, .thinDisk].contains(self) ? 45_000_000 : 22_000_000 }
    }

    enum Victims { case follower, leader, all }

    static let unit = 1 << 10
    static let valueSize = 1_100
    /// The revisions between two compactions.
    var stride: Int64 { bottleneck == .thinDisk ? 400 : 40 }

    let bottleneck: Bottleneck
    let victims: Victims
    /// The speed of a thin disk, in percent of the flood.
    let thinPercent: Int

    /// Whether this client writes only small values, and seldom.
    func isLight(_ client: Int) -> Bool { bottleneck == .thinDisk && client == 0 }

    var hasArchive: Bool { bottleneck == .archive || bottleneck == .hangingArchive }
}

extension Scenario {
    /// Seeds 6, 14, 22 and so on have the bottlenecks in turn.
    mutating func makeLasting(_ chance: inout Chance) {
        let all = LastingScenario.Bottleneck.allCases
        let (round, place) = Int(seed / 8).quotientAndRemainder(dividingBy: all.count)
        let isAway = all[place] == .absence || all[place].needsSnapshot
        let victims: [LastingScenario.Victims] = [.follower, .leader, .all]
        lasting = LastingScenario(
            bottleneck: all[place], victims: victims[isAway ? 0 : round % victims.count],
            thinPercent: chance.pick([90, 75, 35, 5]))
        (voters, clients, watchers, keys, changeInterval, hangsLeader) = (3, 4, 0, 10, 0, false)
        (wildTime, calmTime, thinkTime) = (all[place].time, 10_000_000, 100_000)
        (delayMax, syncTime, applyTime, turnTime) = (chance.pick([500, 2_000]), 1_000, 200, 100)
        (flushInterval, snapshotTime, snapshotCounts, isPreVoting) = (20_000, 20_000, [100], true)
        if all[place] == .thinDisk { (clients, thinkTime) = (7, 500_000) }
        let unit = LastingScenario.unit
        pacing = PacingLimits(unit: unit)
        (segmentSize, walsMax) = (UInt64(64 * unit), all[place] == .absence ? 1_000 : 5)
        (node.messageBytesMax, node.applyingBytesMax) = (2 * unit, 4 * unit)
        (node.inflightBytesMax, node.unappliedBytesMax, replica.spareBytesMax) = (
            64 * unit, 64 * unit, 64 * unit
        )
    }
}
