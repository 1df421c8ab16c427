import Raft
import Replication
import Store

/// Ends the faults, and checks the end of a run, when all members had time to catch up.
extension Cluster {
    /// Heals all links and disks, and starts the members that are down.
    func endFaults() {
        network.heal()
        transfers.checksReach = false
        operating.startAdded(self)
        operating.retireRemoved(self)
        for member in members {
            member.slowUntil = .start
            member.isHeld = false
            member.disk.arm(.none)
            if member.running == nil, member.mayStart { queue.add(.start(member: member.place), at: now) }
        }
    }

    /// Whether members are still healing for a good reason: the whole ones are no majority, or a voter whose
    /// answer they need may have been removed meanwhile.
    private func mayWaitForOperator(_ current: [Member]) -> Bool {
        guard current.contains(where: \.isHealing) else { return false }
        let whole = current.count { !$0.isHealing }
        return whole <= current.count / 2 || scenario.changeInterval > 0
    }

    /// All members that run have applied the same entries and have the state of the model. Clients were
    /// answered, watchers have seen everything, and leases that nobody renews have ended.
    func checkEnd() {
        let current = members.filter { referee.model.members[$0.id] != nil }
        if mayWaitForOperator(current) {
            note("the cluster waits for its operator")
            for member in current { if let running = member.running { member.compare(running) } }
            return
        }
        let last = referee.log.last?.index
        for member in current {
            guard let running = member.running else {
                referee.fail("member \(member.place) is down after the calm")
                return
            }
            let applied = running.machine.consistentIndex
            referee.expect(
                applied == last,
                "member \(member.place) is at \(applied.rawValue) of \(last?.rawValue ?? 0) after the calm")
            member.compare(running)
            member.checkNothingPilesUp(running)
            running.replica.checkInvariants()
            service.checkRest(of: member, running)
        }
        let leaders = current.filter { $0.running?.leads == true }
        referee.expect(leaders.count == 1, "\(leaders.count) members lead after the calm")
        if let verdict = catchUp.verdictAtRest(of: current) { referee.fail(verdict) }
        if let verdict = steadiness.verdict(self) ?? delays.verdict { referee.fail(verdict) }
        for client in clients {
            referee.expect(
                client.answeredInCalm > 0, "client \(client.number) gets no answer in the calm")
        }
        for call in carelessClients.compactMap({ $0.openCall ?? $0.openNeighbour }) {
            referee.fail("a careless client reads, and its call never ends: \(call.operation)")
        }
        for text in scriptedClients.compactMap(\.unfinished) { referee.fail(text) }
        for watcher in watchers {
            guard let revision = watcher.awaitedRevision(in: referee.model) else { continue }
            referee.fail("watcher \(watcher.number) has not seen everything; it waits for \(revision)")
        }
        referee.expect(
            referee.model.leases.isEmpty, "leases \(referee.model.leases) live on, though nobody renews")
    }
}
