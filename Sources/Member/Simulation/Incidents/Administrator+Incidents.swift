import Journal
import Raft

/// The steps of each incident.
extension Administrator {
    func plan(_ incident: Incident) {
        switch incident {
        case .rollBackAllToRunningCopies: rollBackToRunningCopies(members)
        case .rollBackOne: rollBackToRunningCopies([chance.pick(members)])
        case .rollBackAll: rollBackToWholeCopies()
        case .hideLogDisks: hideLogDisks()
        case .zeroAppliedSectors: zeroAppliedSectors()
        case .loseLogs: loseLogs()
        case .bringForeignFiles: bringForeignFiles(to: chance.pick(members))
        case .foundAnew: foundAnew()
        case .loseVolumes: loseVolumes()
        case .loseMostVolumes: loseMostVolumes()
        case .loseAllVolumes: loseAllVolumes()
        case .leaveProcessRunning: leaveProcessRunning()
        case .swapList: swapList()
        case .forgetForceFlag: forgetForceFlag()
        case .restoreMost: restoreMost()
        case .restoreDifferently: restoreDifferently()
        case .bringOldDiskBack: bringOldDiskBack()
        case .neighbourResponds: letNeighbourRespond()
        case .force:
            let survivor = chance.pick(members)
            stop(members, by: [.killed, .powerless])
            then { [self] in force(survivor, keeping: survivor.heldIndex) }
        case .restore: restore()
        case .clockAhead:
            let member = chance.pick(members)
            member.timeError = 7_200_000_000
            then(after: 1_000_000) { member.timeError = 0 }
        case .clockSlow:
            let member = chance.pick(members)
            member.timeError = -5_000_000
            // Once the clock has passed the times that it has shown before, only the others contradict it.
            then(after: chance.pick([0, 5_000_000, 5_000_000])) {}
            checkArchive()
            then { member.timeError = 0 }
        }
    }

    /// Like rsync, it lists the files first, and passes over those that are gone when their turn comes.
    private func rollBackToRunningCopies(_ chosen: [Member]) {
        var copies = chosen.map { _ in DirectoryCopy() }
        let isOrdered = chance.happens(700)
        let lists = chosen.map { isOrdered ? $0.files : $0.files.shuffled(using: &chance) }
        let rounds = lists.map(\.count).max() ?? 1
        for round in 0..<rounds {
            for place in chosen.indices where round < lists[place].count {
                then(after: chance.between(0, 1_000_000 / UInt64(rounds * chosen.count))) {
                    try copies[place].add(lists[place][round], of: chosen[place])
                }
            }
        }
        then { [self] in
            let isComplete = isOrdered && zip(copies, lists).allSatisfy { $0.files.count == $1.count }
            let mustElect = chosen.count < members.count || (isComplete && chosen.count > 1)
            rollBack(chosen, to: copies, mustElect ? .withoutForce : .byAdvice)
        }
    }

    private func rollBackToWholeCopies() {
        stop(members)
        then { [self] in
            let copies = try members.map(DirectoryCopy.init(of:))
            start(members)
            recover(.byItself)
            rollBack(members, to: copies, .byItself)
        }
    }

    private func rollBack(_ chosen: [Member], to copies: [DirectoryCopy], _ way: Way) {
        letClientsWork()
        then { [self] in suspect(chosen) }
        // Without clients, a small archive soon is one base.
        then(after: chance.pick([0, 2_500_000, 2_500_000])) {}
        stop(chosen)
        then { [self] in
            for (member, copy) in zip(chosen, copies) { try member.replaceFiles(by: copy) }
            // The operator has chosen to go back. What a majority of the copies holds must stay.
            if chosen.count == members.count {
                referee.allowLoss(after: chosen.map(\.heldIndex).sorted()[(chosen.count - 1) / 2])
            }
        }
        start(chosen)
        recover(way)
    }

    private func hideLogDisks() {
        let chosen = chance.happens(600) ? members : members.filter { _ in chance.happens(500) }
        stop(members)
        then { [self] in
            suspect(chosen)
            for member in chosen { try member.unmountLogDisk() }
        }
        start(members)
        then(after: chance.between(0, 8_000_000)) {}
        for member in chosen {
            stop([member])
            then { try member.mountLogDisk() }
            start([member])
        }
        recover(.byItself)
    }

    /// Cuts a follower off for a while, and returns the other members.
    func leaveOneBehind() -> [Member] {
        guard let laggard = members.shuffled(using: &chance).first(where: { $0 !== leader }) else {
            return members
        }
        cluster.network.isolate(laggard.place)
        letClientsWork()
        return members.filter { $0 !== laggard }
    }

    private func zeroAppliedSectors() {
        let chosen = leaveOneBehind()
        stop(members, by: [.killed])
        then { [self] in
            cluster.network.heal()
            suspect(chosen)
            for member in chosen { member.zeroAppliedSector() }
        }
        start(members)
        recover(.byAdvice)
    }

    private func loseLogs() {
        let chosen = leaveOneBehind()
        stop(members)
        then { [self] in
            cluster.network.heal()
            suspect(members)
            for member in chosen { try member.replace([.log], by: DirectoryCopy()) }
            referee.allowLoss(after: members.map(\.heldIndex).max() ?? LogIndex(0))
        }
        start(members)
        recover(.byAdvice)
    }

    private func bringForeignFiles(to member: Member) {
        let parts: [DirectoryCopy.Part] = chance.pick([
            [.database], [.database], [.snapshots], [.database, .snapshots], [.log], [.marks],
        ])
        // Only the mark of a stop tells whose log belongs into a directory.
        if parts == [.log] { stop([member], by: [.stopped]) } else { stop([member]) }
        then { [self] in
            cluster.note("operator: member \(member.place) gets other \(parts)")
            suspect([member])
            try member.replace(parts, by: chance.pick(Array(shelf.prefix(chance.happens(500) ? 1 : .max))))
            if members.count == 1 { referee.allowLoss(after: member.heldIndex) }
        }
        start([member])
        recover(.byAdvice)
    }

    private func foundAnew() {
        let keeper = members.count > 1 && chance.happens(700) ? chance.pick(members) : nil
        let founders = members.filter { $0 !== keeper }
        stop(members)
        then { [self] in
            suspect(members)
            for member in founders { try member.replaceFiles(by: DirectoryCopy()) }
            try keeper?.replace([.log, .marks], by: DirectoryCopy())
            referee.beginEmptyHistory()
            cluster.found(by: members)
        }
        start(founders)
        if let keeper {
            // The new log may then have the index and the term of the old database.
            if chance.happens(500) {
                recover(.byItself, founders)
                then(after: chance.between(0, 8_000_000)) {}
            }
            start([keeper])
        }
        recover(.byAdvice)
    }
}
