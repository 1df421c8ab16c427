import Raft

/// The incidents of members that run with --initial-cluster-state=auto.
extension Administrator {
    /// One member lags, so that the lost volumes have the only second copy of some writes. Those that have
    /// the first return last.
    func loseVolumes() {
        let holders = leaveOneBehind().shuffled(using: &chance)
        let victims = Array(holders.prefix(members.count / 2))
        wipe(victims)
        stop(holders)
        then { [self] in cluster.network.heal() }
        start(victims)
        then(after: chance.between(0, 3_000_000)) {}
        start(Array(holders.dropFirst(victims.count)))
        harass(victims)
        recover(.byItself)
    }

    func loseMostVolumes() {
        let all = members.shuffled(using: &chance)
        let (rest, victims) = (Array(all.prefix(all.count / 2)), Array(all.dropFirst(all.count / 2)))
        wipe(victims)
        stop(rest)
        then { [self] in
            suspect(members)
            referee.allowLoss(after: rest.map(\.heldIndex).max() ?? LogIndex(0))
        }
        start(victims)
        then(after: 3_000_000) {}
        start(rest)
        recover(.byAdvice)
    }

    func loseAllVolumes() {
        stop(members)
        wipe(members)
        then { [self] in
            for member in members { member.hasForgottenLeader = false }
            referee.beginEmptyHistory()
            cluster.found(by: members)
            cluster.restartClients()
        }
        start(members)
        harass(Array(members.shuffled(using: &chance).prefix(members.count / 2)))
        recover(.byItself)
    }

    private func wipe(_ victims: [Member]) {
        then { [self] in
            for member in members { member.isAutomatic = true }
            for member in victims { try member.loseVolume() }
        }
        // No connection outlives its process.
        then(after: 200_000) {}
    }

    /// At any moment of a founding or a healing, a victim loses its volume or any member crashes.
    private func harass(_ victims: [Member]) {
        for _ in 0..<chance.between(2, 8) {
            then(after: chance.between(0, chance.pick([400_000, 2_500_000]))) {}
            let losesVolume = chance.happens(600)
            let member = chance.pick(losesVolume ? victims : members)
            if losesVolume { wipe([member]) } else { then { member.die(.powerless) } }
            start([member])
        }
    }
}
