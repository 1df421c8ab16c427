import Raft
import Replication
import RunningMember

/// Plays a `LivenessScenario` between the faults and the calm: makes its opening, chooses the majority, and
/// leaves the other members to their fate.
final class Division: ScriptedClient {
    /// In microseconds. The majority is chosen by then, even if the opening has not come about.
    private static let openingTimeMax: UInt64 = 15_000_000
    private static let absence: UInt64 = 7_000_000

    private let scenario: LivenessScenario
    private unowned let cluster: Cluster
    private var chance: Chance
    private let began: Moment
    /// When a member last lagged, was down or stalled.
    private var lastUnrest: Moment
    private var lastCommit = 0
    /// The member that is kept down during the opening.
    private var absent: Member?
    /// During the opening they only make a load.
    private var checkers: [LivenessChecker]
    private var outsiders: [Member] = []
    /// Nil until the majority is chosen.
    private var trial: (began: Moment, limit: UInt64)?

    var unfinished: String? { nil }

    init(_ scenario: LivenessScenario, in cluster: Cluster) {
        (self.scenario, self.cluster, chance) = (scenario, cluster, cluster.chance.fork())
        (began, lastUnrest, checkers) = (
            cluster.now, cluster.now, cluster.members.map { LivenessChecker($0) }
        )
        // A restart ends a stop that waits, and the time for which the leadership is pinned.
        for member in cluster.members
        where scenario.opening == .preferredVoter || member.running?.status.stop != .running {
            member.die(.killed)
        }
        cluster.endFaults()
        if scenario.opening == .transfer || scenario.opening == .preferredVoter {
            absent = cluster.members[0]
            absent?.die(.stopped)
            absent?.isHeld = true
        }
        cluster.queue.add(.scriptedClientActs(self), at: cluster.now + 1)
    }

    func act() {
        // Damage may have left no sound majority.
        let isVoid = trial != nil && checkers.contains(where: \.member.isHealing)
        guard cluster.phase == .divided, !isVoid else {
            for checker in checkers { checker.end() }
            return
        }
        cluster.queue.add(.scriptedClientActs(self), at: cluster.now + cluster.scenario.tick)
        for checker in checkers { checker.act() }
        guard let trial else { return open() }
        for verdict in checkers.compactMap({ $0.verdict(limit: trial.limit) }) {
            cluster.referee.fail("\(verdict), while the others are \(scenario.fate)")
        }
        let areLinksKnown = cluster.now - trial.began > 2 * cluster.scenario.electionTimeout
        cluster.transfers.checksReach = scenario.fate == .halfConnected && areLinksKnown
        for member in outsiders where scenario.fate == .crashLoop && chance.happens(150) {
            member.die(.powerless)
            cluster.startLater(member)
        }
    }

    /// Has to be called when a transfer begins.
    func noteSnapshot(from sender: Member, to receiver: Member?) {
        guard trial == nil, scenario.opening == .transfer, receiver === absent else { return }
        divide(inside: receiver, outside: sender)
    }

    /// For how long a snapshot that is due has made no progress. Nil if nothing keeps it from arriving.
    func idleTime(of stream: SnapshotStream, to receiver: Member) -> Duration? {
        guard cluster.phase == .divided, let trial,
            outsiders.contains(where: { $0.place == stream.sender.member })
        else { return nil }
        let isCut = !cluster.network.reaches(from: stream.sender.member, to: receiver.place)
        if scenario.fate == .frozen || isCut { return .microseconds(cluster.now - trial.began) }
        return scenario.fate == .trickling ? .zero : nil
    }

    private var leader: Member? { cluster.members.first { $0.running?.leads == true } }

    private func open() {
        let time = cluster.now - began
        guard time < Self.openingTimeMax else { return divide() }
        switch scenario.opening {
        case .faults: divide(outside: chance.happens(700) ? leader : nil)
        case .transfer: if time > Self.absence { releaseAbsent() }
        case .preferredVoter: if leader != nil { divide(outside: absent) }
        case .stop: stopLeaderAtRest()
        }
    }

    /// Any voter can succeed a leader whose followers have all kept up for a while.
    private func stopLeaderAtRest() {
        let isAtRest = cluster.members.allSatisfy { member in
            guard let running = member.running, member.isServing else { return false }
            return running.status.health.impediment == nil && running.published.rawValue >= lastCommit
                && running.replica.status.leader == leader?.id && running.replica.status.transferee == nil
        }
        lastCommit = cluster.referee.log.count
        if cluster.transfers.stopping != nil { return divide() }
        if !isAtRest { lastUnrest = cluster.now }
        guard cluster.now - lastUnrest > cluster.scenario.electionTimeout, let leader,
            let running = leader.running
        else { return }
        cluster.transfers.stopping = leader.place
        leader.tell(.handOver(.leaving), in: running)
        leader.plan(.stop(running.boot, rest: 1_000), in: cluster.scenario.tick / 2)
    }

    private func releaseAbsent() {
        guard let absent, absent.isHeld else { return }
        absent.isHeld = false
        cluster.queue.add(.start(member: absent.place), at: cluster.now)
    }

    /// A member that heals is not sound, because it may have to hear every voter.
    private func divide(inside: Member? = nil, outside: Member? = nil) {
        func rank(_ member: Member) -> Int {
            member.isHealing ? 3 : member === outside ? 2 : member === inside ? 0 : 1
        }
        releaseAbsent()
        cluster.transfers.stopping = nil
        let members = cluster.members.shuffled(using: &chance).sorted { rank($0) < rank($1) }
        let majority = Array(members.prefix(members.count / 2 + 1))
        outsiders = Array(members.dropFirst(majority.count))
        for checker in checkers { checker.end() }
        checkers = majority.map { LivenessChecker($0) }
        let limit = LivenessChecker.limit(for: majority, in: cluster)
        trial = (cluster.now, limit)
        cluster.planCalm(at: cluster.now + limit + 4 * cluster.scenario.electionTimeout)
        cluster.note("members \(outsiders.map(\.place)) stay \(scenario.fate) after \(scenario.opening)")
        for member in outsiders { afflict(member, beside: majority) }
        checkers += outsiders.filter(answersClients).map { LivenessChecker($0, isSick: true) }
    }

    /// Whether an outsider has clients, and an event loop that runs. The few messages of one that trickles
    /// may keep it up to date, while its proposals are lost.
    private func answersClients(_ member: Member) -> Bool {
        switch scenario.fate {
        case .frozen, .crashLoop, .trickling: false
        case .stalled, .halfConnected, .cutOff: member.isServing && member.endOfHang(.expiry) == nil
        }
    }

    private func afflict(_ member: Member, beside majority: [Member]) {
        switch scenario.fate {
        case .frozen: cluster.pause(member, for: cluster.calmBegins - cluster.now)
        case .trickling: cluster.network.trickling.append(member.place)
        case .crashLoop: break
        case .cutOff: cluster.network.isolate(member.place)
        case .stalled: member.hangs[chance.pick(Impediment.allCases)] = cluster.calmBegins
        case .halfConnected:
            let spared = scenario.opening == .preferredVoter ? leader : nil
            for other in outsiders + [chance.pick(majority.filter { $0 !== spared })] where other !== member {
                cluster.network.cut(from: member.place, to: other.place)
                cluster.network.cut(from: other.place, to: member.place)
            }
        }
    }
}
