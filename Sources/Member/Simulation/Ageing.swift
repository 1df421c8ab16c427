import Raft
import Replication

/// Plays and judges a run of an old cluster, whose counters wrap soon after each start.
///
/// In its first part no leader lasts as long as the period of a duty, and each duty has to be done all the
/// same. In the second part the clocks of the members jump, by days up to decades.
final class Ageing {
    enum Duty: CaseIterable { case compaction, comparison }

    /// The retention of history and the interval of comparisons, in microseconds.
    static let period: UInt64 = 3_000_000
    static let (firstPart, secondPart): (UInt64, UInt64) = (30_000_000, 8_000_000)
    /// The microseconds of a request id begin again every 203 days. The clocks reach such a point during the
    /// run, after ten years.
    static let clockOrigin: UInt64 = 18 << 44 - 20_000_000
    private static let day: UInt64 = 86_400_000_000

    private var chance: Chance
    private var done: Set<Duty> = []
    /// The cluster's revision at each act.
    private var revisions: [(time: Moment, revision: Int64)] = []
    /// The microseconds by which the clocks have jumped.
    private(set) var jump: UInt64 = 0

    init(chance: Chance) { self.chance = chance }

    /// Moves the leadership or the clocks, and adds the event for the next act.
    func act(on cluster: Cluster) {
        guard cluster.phase == .wild else { return }
        cluster.queue.add(.torment, at: cluster.now + chance.between(500_000, Self.period / 2))
        revisions.append((cluster.now, cluster.referee.model.revision))
        if cluster.now + Self.secondPart >= cluster.calmBegins {
            let undone = Duty.allCases.filter { !done.contains($0) }
            cluster.referee.expect(undone.isEmpty, "while the leaders change, nobody does \(undone)")
            jump += Self.day * chance.skewed(1, 5_000)
            cluster.count(.clocksJump)
            cluster.note("the clocks are \(jump / Self.day) days ahead")
        }
        guard let leader = cluster.members.last(where: { $0.running?.leads == true }),
            let running = leader.running
        else { return }
        let heir = cluster.members[(leader.place + 1) % cluster.members.count]
        leader.tell(.transferLeadership(to: heir.id), in: running)
    }

    func noteComparison() { done.insert(.comparison) }

    /// A compaction must keep the history of one period, less what a fast clock takes off.
    func noteCompaction(at revision: Int64, in cluster: Cluster) {
        done.insert(.compaction)
        guard jump == 0, let bound = revisions.first(where: { $0.time + Self.period * 9 / 10 >= cluster.now })
        else { return }
        cluster.referee.expect(revision <= bound.revision, "revision \(revision) is compacted too soon")
    }
}
