import Backend
import MVCC
import MemberCore
import Raft

/// The incidents in which an operator's mistake leaves it to the members to tell who they are, and whose data
/// counts.
extension Administrator {
    /// Any member may be the one that is taken for lost, also the leader.
    func leaveProcessRunning() {
        then { [self] in
            let old = chance.pick(members)
            replace([old], by: [try cluster.addMember(isFounder: false, at: old.address, chance.fork())])
        }
    }

    func swapList() {
        then { [self] in
            let old = members
            replace(old, by: try old.map { _ in try cluster.addMember(isFounder: false, chance.fork()) })
        }
    }

    /// The old processes run until the cluster has removed them.
    private func replace(_ old: [Member], by new: [Member]) {
        for member in members { member.isAutomatic = true }
        for member in old { member.isReplaced = true }
        start(new)
        recover(.byItself)
        wait { [self] in
            old.allSatisfy { referee.model.members[$0.id] == nil }
        } otherwise: { [self] in
            referee.fail("a member that was replaced keeps its place")
        }
        then { [self] in old.forEach(cluster.operating.retire) }
        recover(.byItself)
    }

    /// The others come back by their own command line. Those that have more must wait for the operator.
    func forgetForceFlag() {
        let others = leaveOneBehind()
        guard let laggard = members.first(where: { member in !others.contains { $0 === member } }) else {
            return
        }
        stop(members)
        then { [self] in
            cluster.network.heal()
            for member in members { member.isAutomatic = true }
            for member in others { member.holdsLastCopy = member.heldIndex > laggard.heldIndex }
            suspect(members)
            referee.allowLoss(after: laggard.heldIndex)
            laggard.isForced = true
        }
        start([laggard])
        recover(.byItself, [laggard])
        then { laggard.isForced = false }
        start(others)
        wait {
            others.allSatisfy { member in
                !member.holdsLastCopy
                    || member.waiting?.start.report?.awaited?.hasPrefix("an operator") == true
            }
        } otherwise: { [self] in
            referee.fail("a member that has the last copy of writes does not ask for its operator")
        }
        then(after: 3_000_000) { [self] in
            let waiting = others.filter { $0.waiting != nil }
            for member in waiting { try member.loseVolume() }
            start(waiting)
        }
        recover(.byItself)
    }

    /// The member that is left out has data with a lineage, or data like that of etcd.
    func restoreMost() {
        let leftOut = chance.pick(members)
        stop(members)
        then { [self] in
            for member in members { member.isAutomatic = true }
            leftOut.isLeftOut = true
            if chance.happens(700) { try leftOut.loseLineage() }
        }
        restore(except: leftOut)
        wait {
            leftOut.running?.supervision.supervisor.waits[.oneCluster] != nil
        } otherwise: { [self] in
            referee.fail("member \(leftOut.place) does not say that its peers were restored")
        }
        then { try leftOut.loseVolume() }
        then(after: 3_000_000) {}
        start([leftOut])
        recover(.byItself)
    }
}

extension Member {
    /// The member must be down.
    fileprivate func loseLineage() throws {
        let environment = try Environment(path: directory.database, options: recovery.databaseOptions)
        var transaction = try environment.write()
        try transaction.delete(.meta, key: MetaKey.stamp)
        try transaction.commit()
    }
}
