import Raft
import Recovery
import Replication
import RunningMember
import Store

/// Operates the cluster during the run as people would: restarts members, adds learners and voters, promotes
/// and removes members, and replaces one whose disk is lost.
///
/// It does only what an operator may do. It makes one change after the other, starts a new member once that
/// was added, and promotes a learner that has caught up. There are two to five voters, and a lost member is
/// replaced before any other change. So the members can always form a quorum.
struct Operator {
    private var chance: Chance
    /// The generator for the members that are added.
    var memberChance = Chance(seed: 0)
    /// The changes that it has proposed and that were not answered yet.
    private var proposed: [UInt64] = []

    init(chance: Chance) { self.chance = chance }

    /// Does one thing, and adds the event for the next one.
    ///
    /// In the calm it only finishes what it has begun: it removes lost members and starts added ones.
    /// 1. A voter is added to a cluster of one, and the leader dies before the change is committed.
    /// 2. The calm begins, the leader comes back, and the change is committed: now two must agree.
    /// 3. Nothing is decided any more until somebody starts the second voter.
    mutating func act(on cluster: Cluster) {
        guard cluster.phase == .wild || cluster.phase == .calm else { return }
        let pause = chance.between(50_000, cluster.scenario.changeInterval)
        cluster.queue.add(.operatorActs, at: cluster.now + pause)
        startAdded(cluster)
        stopRemoved(cluster)
        let lost = cluster.members.first { $0.isLost && !$0.isRetired }
        if lost == nil {
            if cluster.phase == .calm { return }
            if chance.happens(cluster.scenario.restartPermille) { return restart(cluster) }
        }
        guard let leader = cluster.members.last(where: { $0.running?.leads == true }),
            let running = leader.running
        else { return }
        if chance.happens(50) { return addRole(leader, running) }
        guard let change = nextChange(running, lost, cluster) else { return }
        proposed.append(leader.propose(change, running))
    }

    private mutating func nextChange(
        _ running: Running, _ lost: Member?, _ cluster: Cluster
    ) -> MembershipChange? {
        let members = running.membership.members
        if let lost { return members.contains { $0.id == lost.id } ? .remove(lost.id) : nil }
        let voters = members.filter { !$0.isLearner }
        let learner = members.first(where: \.isLearner)
        if let learner, chance.happens(500) {
            let match = running.replica.progress.first { $0.id == learner.id }?.match ?? LogIndex(0)
            let isReady = match.rawValue * 10 >= running.replica.status.committed.rawValue * 9
            return isReady ? .promote(learner.id) : nil
        }
        if voters.count > 2, chance.happens(400) {
            let member = chance.pick(members).id
            if chance.happens(500) { lose(member, cluster) }
            return .remove(member)
        }
        guard cluster.members.count < cluster.scenario.membersMax, voters.count < 5 else { return nil }
        // The id is used even if the proposal fails, because no id is used twice.
        let machine = replaceable(cluster)
        guard let added = try? cluster.addMember(isFounder: false, at: machine?.address, memberChance.fork())
        else { return nil }
        machine?.isReplaced = true
        added.isWaiting = true
        return .add(added.record(isLearner: learner == nil && chance.happens(600)))
    }

    /// Names may have any length, but LMDB takes keys of at most 511 bytes.
    private mutating func addRole(_ leader: Member, _ running: Running) {
        let length = chance.pick([4, 511, 512, 5_000])
        let operation = Operation.account(.addRole(String(repeating: "r", count: length)))
        let id = running.ids.draw()
        leader.cluster.referee.proposed(id, operation, call: nil)
        leader.tell(.propose([ProposedEntry(tag: id, data: operation.entry(id: id))]), in: running)
    }

    // Restarts.

    private mutating func restart(_ cluster: Cluster) {
        let up = cluster.members.filter { $0.running != nil && !$0.isRetired }
        guard !up.isEmpty else { return }
        let members = chance.happens(300) ? up : [chance.pick(up)]
        let isClean = chance.happens(700)
        for member in members {
            guard let running = member.running else { continue }
            cluster.note("operator: restarts member \(member.place)")
            let rest = chance.skewed(1_000, 2_000_000)
            guard isClean else {
                member.die(.killed)
                cluster.queue.add(.start(member: member.place), at: cluster.now + rest)
                continue
            }
            if cluster.scenario.isCourteous {
                running.status.stop = .requested
                continue
            }
            // A leader hands its leadership over before it stops.
            if running.leads, members.count == 1 { member.tell(.handOver(.leaving), in: running) }
            member.plan(.stop(running.boot, rest: rest), in: chance.between(10_000, 300_000))
        }
    }

    // Lost disks.

    /// Loses the disk of a member, if it is certain that the others can go on without it.
    ///
    /// That is so when no earlier change can still come into force, because the loss of two voters at once
    /// may be too much. And each of the others must elect by the newest configuration, also after a crash:
    /// 1. A third voter is added to two, and only the leader has heard yet that this is committed.
    /// 2. The leader's disk is lost. The second voter still needs its vote, and never gets it.
    private mutating func lose(_ id: MemberID, _ cluster: Cluster) {
        proposed.removeAll {
            let proposal = cluster.referee.proposals[$0]
            return proposal?.decided != nil || proposal?.isDropped == true
        }
        let voters = cluster.referee.model.members.filter { !$0.value }.keys.sorted()
        let others = voters.filter { $0 != id }.compactMap { cluster.member($0) }
        guard !others.contains(where: \.isHealing) else { return }
        guard proposed.isEmpty, voters.count > 2, let member = cluster.member(id),
            others.allSatisfy({ $0.running?.replica.configuration.voters.sorted() == voters }),
            !others.contains(where: { $0.running?.isAheadOfWAL == true })
        else { return }
        for other in others { if let running = other.running { other.flush(running) } }
        cluster.note("operator: the disk of member \(member.place) is lost")
        member.isLost = true
        member.die(.killed)
    }

    /// Gives a new disk to a machine whose member was removed.
    private func replaceable(_ cluster: Cluster) -> Member? {
        cluster.members.first {
            $0.isLost && !$0.isReplaced && cluster.referee.model.members[$0.id] == nil
        }
    }

    /// Starts a member for the first time, after the cluster has added it.
    func startAdded(_ cluster: Cluster) {
        for member in cluster.members where member.isWaiting {
            guard cluster.referee.model.members[member.id] != nil else { continue }
            member.isWaiting = false
            cluster.queue.add(.start(member: member.place), at: cluster.now + 1_000)
        }
    }

    /// A removed member runs for a while, then its machine is taken out of service.
    private mutating func stopRemoved(_ cluster: Cluster) {
        for member in cluster.members where !member.isRetired && !member.isWaiting {
            guard cluster.referee.model.members[member.id] == nil, chance.happens(400) else { continue }
            retire(member)
        }
    }

    /// Takes every removed member out of service.
    func retireRemoved(_ cluster: Cluster) {
        for member in cluster.members where !member.isRetired && !member.isWaiting {
            if cluster.referee.model.members[member.id] == nil { retire(member) }
        }
    }

    func retire(_ member: Member) {
        member.isRetired = true
        member.die(.killed)
    }
}

extension Member {
    /// The attributes of a member for the cluster.
    func record(isLearner: Bool = false) -> ClusterMember {
        ClusterMember(
            id: id, peerURLs: [url], isLearner: isLearner,
            name: cluster.administrator == nil && !cluster.scenario.isDrill ? "" : name)
    }

    /// Proposes a change for an operator, and returns the id of the request.
    func propose(_ change: MembershipChange, _ running: Running) -> UInt64 {
        cluster.note("operator: \(change)")
        let id = running.ids.draw()
        cluster.referee.proposed(id, .change(change), call: nil)
        tell(.proposeConfigurationChange(tag: id, change.proposal(id: id)), in: running)
        return id
    }
}
