import Raft
import Replication

/// Plays a `LastingScenario`: chooses the slow members, and sends one away and brings it back.
final class LastingLoad: ScriptedClient {
    let scenario: LastingScenario
    var checker: BacklogChecker
    var pace: PaceChecker
    private unowned let cluster: Cluster
    /// The places of the members that are slow or away. They are chosen when the faults begin.
    private(set) var victims: [Int] = []
    /// The tenths of a second since then.
    private var turn = 0
    private var lastCompaction: Int64 = 0
    private var snapshotsSent = 0

    init(_ scenario: LastingScenario, in cluster: Cluster) {
        (self.scenario, self.cluster, checker) = (scenario, cluster, BacklogChecker(scenario, in: cluster))
        pace = PaceChecker(scenario, in: cluster)
        cluster.scriptedClients.append(self)
        cluster.queue.add(.scriptedClientActs(self), at: cluster.now)
    }

    var unfinished: String? {
        // A slow member gets a snapshot whenever it lacks more of the WAL than the small database has.
        if [.disk, .thinDisk].contains(scenario.bottleneck), scenario.victims != .all { return nil }
        let needed = scenario.bottleneck.needsSnapshot ? 1 : 0
        return snapshotsSent == needed ? nil : "\(snapshotsSent) snapshots were sent where \(needed) would do"
    }

    func suffers(_ member: Member, from bottleneck: LastingScenario.Bottleneck) -> Bool {
        cluster.phase == .wild && scenario.bottleneck == bottleneck && victims.contains(member.place)
    }

    /// The microseconds of a flush, or nil if the member's disk is no bottleneck.
    func flushTime(of bytes: Int, at member: Member) -> Int? {
        if suffers(member, from: .disk) { return 40 * bytes }
        guard scenario.bottleneck == .thinDisk, cluster.phase == .wild else { return nil }
        if scenario.victims == .all { return 30 * bytes }
        guard victims == [member.place], let rate = pace.soundRate else { return nil }
        return min(bytes * 1_000_000 / (rate * scenario.thinPercent / 100), 6_000_000)
    }

    /// Clients write through the others, so that slowing the victim's own clients does not help.
    func isAvoided(_ place: Int) -> Bool { victims == [place] }

    /// The compaction that the next client has to ask for, if one is due.
    func nextCompaction() -> Operation? {
        guard cluster.referee.model.revision >= lastCompaction + scenario.stride else { return nil }
        lastCompaction = cluster.referee.model.revision
        return .compact(revision: lastCompaction)
    }

    /// Counts a snapshot, and returns the microseconds of its transfer.
    func sendSnapshot() -> UInt64 {
        snapshotsSent += 1
        return 10_000_000
    }

    func act() {
        guard !cluster.phase.isCalm else { return checker.checkProgress() }
        cluster.queue.add(.scriptedClientActs(self), at: cluster.now + 100_000)
        guard cluster.phase == .wild, let leader = cluster.members.first(where: { $0.running?.leads == true })
        else { return }
        if turn == 0 { chooseVictims(beside: leader) }
        let victim = cluster.members[victims[0]]
        switch (scenario.bottleneck, turn) {
        case (.absence, 0), (.transfer, 0), (.replay, 0): victim.die(.stopped)
        case (.absence, 140), (.transfer, 70), (.replay, 70):
            cluster.queue.add(.start(member: victim.place), at: cluster.now)
        case (.replay, 160): victim.running?.flushEnds = cluster.now + 24_000_000
        case (.transfer, 120), (.replay, 200), (.replay, 380):
            guard let running = leader.running,
                let heir = cluster.members.first(where: { $0 !== leader && $0 !== victim })
            else { break }
            leader.tell(.transferLeadership(to: heir.id), in: running)
        case (.stalls, ..<400) where turn.isMultiple(of: 90): leader.hangs[.apply] = cluster.now + 2_000_000
        default: break
        }
        turn += 1
        checker.look()
        if scenario.bottleneck == .thinDisk { pace.look() }
    }

    private func chooseVictims(beside leader: Member) {
        victims =
            switch scenario.victims {
            case .follower: [(leader.place + 1) % cluster.members.count]
            case .leader: [leader.place]
            case .all: cluster.members.map(\.place)
            }
        cluster.note("bottleneck \(scenario.bottleneck) on members \(victims)")
    }
}
