import Archive
import Backend
import MVCC
import Raft
import Recovery
import Store
import Supervision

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
            laggard.addForceFlag()
        }
        start([laggard])
        recover(.byItself, [laggard])
        then { laggard.isForced = false }
        start(others)
        wait {
            others.allSatisfy { member in
                !member.holdsLastCopy
                    || member.waiting?.start.advice == .forceOrGiveUp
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
            leftOut.running?.supervisor.waits[.oneCluster] != nil
        } otherwise: { [self] in
            referee.fail("member \(leftOut.place) does not say that its peers were restored")
        }
        then { try leftOut.loseVolume() }
        then(after: 3_000_000) {}
        start([leftOut])
        recover(.byItself)
    }

    /// No two members are of one history, so none may lead. The operator then restores all from one backup.
    func restoreDifferently() {
        stop(members)
        then { [self] in
            guard let span = Catalog(cluster.archiveFolder)?.spans.last,
                span.last.revision - oldestRevision(of: span) >= members.count
            else { return }
            suspect(members)
            for (place, member) in members.enumerated() {
                try restore(member, at: span.last.revision - Int64(place), from: span.folder)
                (member.isLeftOut, member.lastHistory) = (true, nil)
            }
            start(members)
            wait { [self] in
                referee.expect(leader == nil, "members of different backups elect a leader")
                return members.allSatisfy { $0.running?.supervisor.waits[.oneCluster] != nil }
            } otherwise: { [self] in
                referee.fail("members of different backups do not say so")
            }
            stop(members)
            then { [self] in for member in members { member.isLeftOut = false } }
        }
        restore()
    }

    /// The member on the old disk was removed. It must not vote, and the machine returns under a third id.
    func bringOldDiskBack() {
        let member = chance.pick(members)
        stop([member])
        then { [self] in
            let (old, oldID) = (try DirectoryCopy(of: member), member.id)
            for each in members { each.isAutomatic = true }
            try member.loseVolume()
            start([member])
            recover(.byItself)
            stop([member])
            then {
                try member.replaceFiles(by: old)
                member.id = oldID
            }
            start([member])
            recover(.byItself)
            then { [self] in referee.expect(member.id != oldID, "member \(member.place) has its old id again")
            }
        }
    }

    /// The second cluster has a leader, and members of the same names.
    func letNeighbourRespond() {
        let pair = members.shuffled(using: &chance)
        let (member, hidden) = (pair[0], pair[1])
        stop([member])
        then { [self] in
            for each in members { each.isAutomatic = true }
            let lookalikes = members.map {
                let url = $0 === hidden ? $0.url : "http://10.0.1.\($0.address + 1):2380"
                return ClusterMember(id: MemberID(~$0.id.rawValue), peerURLs: [url], name: $0.name)
            }
            var report = PeerReport.Running(clusterID: ~cluster.id, members: lookalikes)
            (report.isConfirmed, report.listChecksum) = (true, cluster.list?.checksum)
            cluster.strangers[hidden.url] = report
            suspect([member])
            if chance.happens(500) { return try member.loseVolume() }
            try member.replace([.log, .marks], by: DirectoryCopy())
        }
        start([member])
        then(after: chance.between(1_000_000, 6_000_000)) { [self] in cluster.strangers = [:] }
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
