import MVCC
import Raft
import Recovery
import Replication
import Store
import Supervision

/// Lets time pass after a step, and judges what the members have done by themselves.
extension Drill {
    private var referee: Referee { cluster.referee }

    /// Those of the newest history come first.
    var leaders: [Member] {
        machines.filter { $0.running?.leads == true && $0.isServing }
            .sorted { contents[$0.place].history ?? 0 > contents[$1.place].history ?? 0 }
    }

    /// Returns whether the condition has come to hold. It is asked after each tick, or `step` microseconds.
    @discardableResult func wait(seconds: UInt64, step: UInt64? = nil, until holds: () -> Bool) -> Bool {
        let deadline = cluster.now + seconds * 1_000_000
        while cluster.now < deadline, referee.violation == nil {
            let next = cluster.now + (step ?? cluster.scenario.tick)
            // The clock goes on even if every machine is down.
            cluster.queue.add(.administratorActs, at: next)
            cluster.advance { cluster.now >= next }
            machines.forEach(endIfRemoved)
            noteHistories()
            if holds() { return true }
        }
        return false
    }

    /// Waits until nothing changes any more, writes at every leader, and checks that no key is gone.
    func settle() {
        wait(seconds: 8) { isAtRest }
        let isServed = wait(seconds: 30) { !leaders.isEmpty || !hasMajority }
        referee.expect(isServed, "a majority of one history is started, and nobody serves")
        machines.filter(\.isServing).forEach(publish)
        let committing = leaders.filter(write).map { contents[$0.place].history }
        referee.expect(Set(committing).count == committing.count, "two leaders of one history commit")
        serveSurvivors()
        let before = Set(contents.flatMap(\.keys))
        for member in machines where member.isServing { contents[member.place].keys = keys(of: member) }
        let lost = before.subtracting(contents.flatMap(\.keys)).sorted()
        referee.expect(lost.isEmpty, "the last copy of the keys \(lost) is dropped, and nobody was asked")
    }

    /// A member that has exited must have given advice.
    func checkThatItSaysWhy(_ member: Member) {
        func isExplained() -> Bool {
            if let waiting = member.waiting { return waiting.start.report?.awaited != nil }
            guard let running = member.running else { return !advice(of: member).isEmpty }
            return leaders.contains(where: member.follows) || !running.supervisor.waits.isEmpty
        }
        referee.expect(
            wait(seconds: 15, until: isExplained),
            "member \(member.place) does not serve, and does not say why")
    }

    /// systemd starts an emptied machine with its old flags before the operator comes. As in etcd, only a
    /// peer that runs can refuse that.
    func checkThatNoEmptyStartPasses(_ member: Member) {
        guard record(at: member).map({ $0.id == member.id && !$0.clientURLs.isEmpty }) == true else { return }
        member.launch()
        wait(seconds: 1) { member.refusal != nil }
        referee.expect(member.refusal != nil, "member \(member.place) votes again without its data")
        member.isHeld = true
    }

    func checkThatAllServe() {
        let isWhole = wait(seconds: 30) {
            leaders.first.map { leader in machines.allSatisfy { $0.follows(leader) } } == true
        }
        referee.expect(isWhole, "the advice does not bring all members back")
        settle()
        referee.expect(Set(contents.map(\.keys)).count == 1, "the members have different keys")
    }

    /// Whether the machines that are started are a majority with one leader, who has nothing to change.
    private var isAtRest: Bool {
        guard let leader = leaders.first, let members = leader.running?.membership.members else {
            return false
        }
        let started = machines.filter(\.mayStart)
        return started.count > members.count / 2
            && started.allSatisfy { $0.follows(leader) && record(at: $0) != nil }
            && machines.allSatisfy { isListed($0) || record(at: $0) == nil }
    }

    /// Whether the operator has started a majority of the newest history, each with its data.
    private var hasMajority: Bool {
        let started = machines.filter { !$0.isHeld && contents[$0.place].history == newest.history }
        return started.count { newest.voters.contains($0.id) } > newest.voters.count / 2
    }

    private func noteHistories() {
        for leader in leaders {
            // Machines that are all empty bootstrap a history of their own.
            if contents[leader.place].history == nil {
                (newest.history, survivors) = (newest.history + 1, Survivors())
            }
            let history = contents[leader.place].history ?? newest.history
            for member in machines where member.follows(leader) { contents[member.place].history = history }
            if history == newest.history, let running = leader.running {
                newest.voters = running.membership.configuration.voters
            }
        }
    }

    /// A peer refuses the stream of a member that it has removed, and that member exits.
    private func endIfRemoved(_ member: Member) {
        let isTold = machines.contains { peer in
            member.running?.membership.member(peer.id) != nil && !member.refuses(peer)
                && peer.running?.membership.isRemoved(member.id) == true
        }
        if isTold, let running = member.running { member.leave(running) }
    }

    func publish(_ member: Member) {
        guard let running = member.running, running.membership.member(member.id)?.clientURLs == [] else {
            return
        }
        let id = running.ids.draw()
        let data = Announcement.attributes(member.id, name: member.name, clientURLs: [member.url])
            .entry(id: id, by: AuthIdentity(user: [], revision: 0), isBare: false)
        member.tell(.propose([ProposedEntry(tag: id, data: data)]), in: running)
    }

    /// Puts a new key, and returns whether that is committed. The first history gets more entries than later
    /// ones, so that the end of a WAL does not tell which is newer.
    private func write(at leader: Member) -> Bool {
        guard let running = leader.running else { return false }
        let put = Operation.put(Operation.Put(key: nextKey, value: [1]))
        let ids = (0..<(contents[leader.place].history == 0 ? 10 : 1)).map { _ in running.ids.draw() }
        let revision = running.keyspace.currentRevision + Int64(ids.count)
        nextKey += 1
        leader.tell(.propose(ids.map { ProposedEntry(tag: $0, data: put.entry(id: $0)) }), in: running)
        wait(seconds: 1) {
            machines.allSatisfy { !$0.follows(leader) || $0.running?.keyspace.currentRevision == revision }
        }
        return running.keyspace.currentRevision == revision
    }

    private func keys(of member: Member) -> Set<Int> {
        let state = member.running.flatMap { try? ObservedState($0.store, reader: $0.reader) }
        return Set(state?.pairs.map(\.key) ?? []).subtracting([Self.electionKey])
    }
}
