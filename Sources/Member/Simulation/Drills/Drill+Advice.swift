import Journal
import Raft
import Recovery
import Store
import Supervision

/// Plays an operator who does what the members advise. Given a choice, it keeps the newest cluster that has a
/// leader.
extension Drill {
    /// Each machine may have to be emptied, added and promoted, after one forced start.
    private static let adviceMax = 10

    private var outsiders: [Member] { machines.filter { leaders.first.map($0.follows) != true } }

    func followAdvice() throws {
        for _ in 0..<Self.adviceMax where !isWhole {
            wait(seconds: 30) { isWhole || nextAdvice != nil }
            guard let (member, advice) = nextAdvice else { return }
            cluster.note("operator: for member \(member.place): \(advice.text)")
            try carryOut(advice, for: member)
            settle()
        }
    }

    /// A machine that --members-file no longer lists may still serve, because its removal waits for a healthy
    /// cluster. It needs advice afterwards.
    private var isWhole: Bool { outsiders.isEmpty && machines.allSatisfy(isListed) }

    /// The first advice that applies. Without a leader no member can be added, and beside one none is forced.
    private var nextAdvice: (Member, Advice)? {
        let given = machines.flatMap { member in advice(of: member).map { (member, $0) } }
        return given.first { member, advice in
            switch advice {
            case .regainMajority: leaders.isEmpty
            case .promote: member === leaders.first
            case .keepOneCluster, .giveUpBootstrap: leaders.isEmpty || hasData(member) && isOutsider(member)
            case .forceOrGiveUp, .addAnew: true
            case .add: !leaders.isEmpty && (mode != .membersFile || !isListed(member))
            case .replace, .replaceMoved, .startAsExisting: !leaders.isEmpty
            }
        }
    }

    /// A learner that waits for its promotion has data before it has ever served.
    private func hasData(_ member: Member) -> Bool {
        contents[member.place].history != nil || member.running != nil
    }

    private func isOutsider(_ member: Member) -> Bool { outsiders.contains { $0 === member } }

    func advice(of member: Member) -> [Advice] {
        if let waiting = member.waiting { return [waiting.start.advice].compactMap(\.self) }
        // The operator knows by itself of a machine that it has emptied, and of two clusters that both serve.
        guard let supervisor = member.running?.supervisor else {
            return member.isHeld ? [.addAnew] : [member.lastAdvice].compactMap(\.self)
        }
        if isOutsider(member), leaders.contains(where: member.follows) { return [.keepOneCluster] }
        return Supervisor.Need.allCases.compactMap { supervisor.advice[$0] }
    }

    private func carryOut(_ advice: Advice, for member: Member) throws {
        if leaders.isEmpty { return try forceFurthest() }
        switch advice {
        case .regainMajority: try forceFurthest()
        case .promote(let learner): change(.promote(learner))
        case .add, .replace: add(member)
        case .replaceMoved(let old):
            change(.remove(old))
            add(member)
        case .startAsExisting:
            kill(member)
            (member.id, member.isAutomatic, member.isFounder) = (
                record(at: member)?.id ?? member.id, false, false
            )
            member.launch()
        case .forceOrGiveUp where mode != .new:
            try wipe(member)
            member.launch()
        case .forceOrGiveUp, .keepOneCluster, .giveUpBootstrap, .addAnew:
            try wipe(member)
            add(member)
        }
    }

    private func forceFurthest() throws {
        machines.forEach(kill)
        let holdings = machines.compactMap { member in member.holding.map { (member, $0) } }
        guard let furthest = holdings.max(by: { $0.1 < $1.1 })?.0 else { return try restore(machines) }
        force(furthest)
        for member in machines where member !== furthest { start(member) }
    }
}

extension Member {
    /// Exits as the daemon does when a peer tells it of its removal.
    func leave(_ running: Running) {
        cluster.operating.retire(self)
        let membership = running.membership
        let data = Provenance(
            membership, history: membership.history, last: try? LogOutline(of: directory.wal, disk: disk).last
        )
        let reports = PeerReports(probeOnce(membership.members.flatMap(\.peerURLs), as: id), for: data)
        lastAdvice = (membership.isRemoved(id) ? .covered : Removal(of: data, reports)).advice
    }
}
