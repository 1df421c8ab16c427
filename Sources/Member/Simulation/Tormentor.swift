import Glibc
import Raft
import Replication
import RunningMember

/// Begins and ends faults, by chance from the seed.
///
/// It may take any number of members down and cut any links, because safety must hold in any case. Disks are
/// never lost, so that the calm after it always finds a quorum.
struct Tormentor {
    private let scenario: Scenario
    private var chance: Chance

    init(_ scenario: Scenario, chance: Chance) {
        self.scenario = scenario
        self.chance = chance
    }

    /// Begins or ends one fault, and adds the event for the next one.
    mutating func act(on cluster: Cluster) {
        guard cluster.phase == .wild else { return }
        cluster.queue.add(.torment, at: cluster.now + chance.between(1_000, 2 * scenario.tormentInterval))
        guard !scenario.torments.isEmpty else { return }
        let torment = chance.pick(scenario.torments)
        cluster.note("torment \(torment)")
        cluster.trace.event(cluster.now, 40, 0, UInt64(Torment.allCases.firstIndex(of: torment) ?? 0))
        perform(torment, on: cluster)
        // Most cuts are short, or no run would make progress.
        if chance.happens(300) { cluster.network.heal() }
    }

    private mutating func perform(_ torment: Torment, on cluster: Cluster) {
        switch torment {
        case .kill: down(anyone(cluster), .killed, cluster)
        case .powerCut: down(anyone(cluster), .powerless, cluster)
        case .powerCutOfAll:
            guard chance.happens(200) else { return }
            for member in cluster.members { down(member, .powerless, cluster) }
        case .isolate: cluster.network.isolate(anyone(cluster).place)
        case .cutLink:
            let (a, b) = (anyone(cluster).place, anyone(cluster).place)
            cluster.network.cut(from: a, to: b)
            cluster.network.cut(from: b, to: a)
        case .cutOneWay: cluster.network.cut(from: anyone(cluster).place, to: anyone(cluster).place)
        case .split: cluster.network.split(cluster.members.map(\.place).filter { _ in chance.happens(500) })
        case .heal: cluster.network.heal()
        case .slowDisk: anyone(cluster).slowUntil = cluster.now + chance.between(100_000, 3_000_000)
        case .hangDisk: hang(.disk, cluster)
        case .hangApply: hang(.apply, cluster)
        case .hangExpiry: hang(.expiry, cluster)
        case .loseDatabase:
            // The operator relies on the configuration in a database when it lets a disk be lost.
            let member = anyone(cluster)
            guard scenario.changeInterval == 0, member.running != nil else { return }
            member.loseDatabase()
            cluster.startLater(member)
        case .pause: cluster.pause(anyone(cluster), for: chance.skewed(50_000, 10_000_000))
        case .diskFailure:
            let member = anyone(cluster)
            let errno = chance.pick([ENOSPC, EIO])
            member.disk.arm(.error(step: member.disk.steps + chance.below(6), errno: errno))
            if errno == ENOSPC { member.wasDeniedSpace = true }
        case .crashWhileStarting:
            let member = anyone(cluster)
            down(member, .powerless, cluster)
            member.disk.arm(.crash(step: member.disk.steps + chance.below(12)))
        case .transferLeadership:
            let target = anyone(cluster).id
            let member = anyone(cluster)
            if let running = member.running { member.tell(.transferLeadership(to: target), in: running) }
        case .breakConnections: cluster.connectionsBreak(to: anyone(cluster))
        case .demandSnapshot:
            let member = anyone(cluster)
            if let running = member.running { member.tell(.snapshotDemanded, in: running) }
        case .reportUnreachable:
            let other = anyone(cluster).id
            let member = anyone(cluster)
            if let running = member.running { member.tell(.unreachable(other), in: running) }
        case .stayAway: sendAway(anyone(cluster), cluster)
        }
    }

    private func sendAway(_ member: Member, _ cluster: Cluster) {
        guard cluster.now + 6_000_000 > cluster.calmBegins, member.running != nil,
            !cluster.members.contains(where: \.isHeld)
        else { return }
        member.die(.stopped)
        member.isHeld = true
    }

    /// The time that the revocation of an expired lease takes to the replica. Now and then the leadership
    /// moves meanwhile, and the holder renews the lease.
    mutating func delayOfExpiry(_ lease: Int64, at leader: Member, in cluster: Cluster) -> UInt64 {
        // Each election gives leases their time anew, so most of them expire only when the faults are over.
        guard cluster.now < cluster.calmBegins + scenario.calmTime / 4, !scenario.torments.isEmpty,
            cluster.phase != .divided, chance.happens(500),
            let running = leader.running,
            let heir = cluster.members.first(where: { $0 !== leader && $0.running != nil })
        else { return chance.skewed(10, 400_000) }
        leader.tell(.transferLeadership(to: heir.id), in: running)
        Call(.keepAlive(lease: lease), by: "a late holder", in: cluster).sendOnce(
            to: leader, from: "10.5.0.1")
        return 400_000
    }

    /// Has to be called when a Put was answered. A member that still takes itself for the leader of an
    /// earlier term is asked for that key, once in the term.
    func readAtDeposedLeaders(_ key: Int, in cluster: Cluster) {
        for member in cluster.members where cluster.phase == .wild {
            guard let running = member.running, running.leads else { continue }
            let term = running.status.standing.term
            guard term < cluster.referee.termMax, running.probedTerm != term else { continue }
            running.probedTerm = term
            Call(.range(.init(span: .init(first: key))), by: "a reader", in: cluster).sendOnce(
                to: member, from: "10.5.0.2")
        }
    }

    /// Has to be called when a member has applied entries that its WAL lacks. Now and then its power fails
    /// once it has answered them, or that of all members does.
    mutating func isAheadOfWAL(_ running: Running, in cluster: Cluster) {
        cluster.count(.entriesAreAppliedAheadOfTheWAL)
        guard cluster.phase == .wild, scenario.torments.contains(.powerCut), chance.happens(40) else {
            return
        }
        cluster.count(.powerFailsAheadOfTheWAL)
        let moment = min(cluster.now + chance.skewed(1, 5_000), cluster.calmBegins)
        for victim in chance.happens(300) ? cluster.members.compactMap(\.running) : [running] {
            cluster.queue.add(.crash(victim.boot), at: moment)
        }
    }

    private mutating func hang(_ work: Impediment, _ cluster: Cluster) {
        let end = cluster.now + chance.between(500_000, 8_000_000)
        anyone(cluster).hangs[work] = min(end, cluster.calmBegins)
    }

    private mutating func anyone(_ cluster: Cluster) -> Member {
        let usable = cluster.members.filter { !$0.isRetired && !$0.isLost }
        // Faults of the leader have the most effect.
        if chance.happens(400), let leader = usable.last(where: { $0.running?.leads == true }) {
            return leader
        }
        return chance.pick(usable)
    }

    private mutating func down(_ member: Member, _ death: Member.Death, _ cluster: Cluster) {
        guard member.running != nil else { return }
        member.die(death)
        cluster.startLater(member)
    }
}
