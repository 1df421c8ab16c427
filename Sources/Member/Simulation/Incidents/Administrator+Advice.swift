import Archive
import Journal
import Raft
import Recovery
import Replication
import Store
import Transfer

/// Brings the cluster back as the members and the manual advise.
extension Administrator {
    /// How a cluster has to come back.
    enum Way {
        case byItself
        /// It has to elect a leader by itself, but a member that was ahead of the others may be replaced.
        case withoutForce
        case byAdvice
    }

    /// Waits until these members, or all, are whole and serve, and lets the clients in again.
    func recover(_ way: Way, _ chosen: [Member]? = nil) {
        wait { [self] in
            leader != nil && (chosen ?? members).allSatisfy(\.isServing)
        } otherwise: { [self] in
            guard way == .byAdvice || (way == .withoutForce && leader != nil) else { return giveUp() }
            followAdvice()
        }
        then { [self] in
            if referee.suspects.isSuperset(of: members.map(\.id)) { cluster.restartClients() }
            referee.forbidLoss()
            for member in chosen ?? members {
                referee.suspects.remove(member.id)
                if let running = member.running { member.compare(running) }
            }
        }
    }

    private func giveUp() {
        let reasons = members.filter { !$0.isServing }.map { member in
            "member \(member.place) " + (member.refusal.map { "says: \($0)" } ?? "waits")
        }
        referee.fail("the cluster does not come back: " + reasons.joined(separator: "; "))
    }

    /// Beside a leader, a member that refuses to start is replaced. Without one, the member that is furthest
    /// is forced. If no directory can be used, the archive is restored.
    private func followAdvice() {
        if leader != nil {
            // A new member takes clients at once, and they must not remember a history that has ended.
            if members.allSatisfy(\.isSuspect) { cluster.restartClients() }
            for member in members where member.refusal != nil {
                cluster.operating.retire(member)
                change(.remove(member.id))
                addMember()
            }
            return recover(.byItself)
        }
        stop(members, by: [.stopped])
        then { [self] in
            let holdings = members.compactMap { member in member.holding.map { (member, $0) } }
            guard let furthest = holdings.max(by: { $0.1 < $1.1 })?.0 else { return restore() }
            force(furthest, keeping: referee.keptIndex)
        }
    }

    /// Makes a cluster of one member, and adds the others anew. All members must be down.
    func force(_ survivor: Member, keeping index: LogIndex) {
        cluster.note("operator: forces member \(survivor.place), which must keep \(index.rawValue)")
        let others = members.filter { $0 !== survivor }
        others.forEach(cluster.operating.retire)
        suspect([survivor])
        referee.allowLoss(after: index)
        survivor.addForceFlag()
        start([survivor])
        recover(.byItself)
        then { survivor.isForced = false }
        for _ in others { addMember() }
    }

    private func addMember() {
        then { [self] in
            let member = try cluster.addMember(isFounder: false, chance.fork())
            change(.add(member.record()))
            start([member])
            recover(.byItself)
        }
    }

    /// Asks the leader for a change, again and again if it refuses.
    private func change(_ change: MembershipChange) {
        var request: UInt64?
        wait { [self] in
            if let proposal = request.flatMap({ referee.proposals[$0] }), !proposal.isDropped {
                return proposal.decided != nil
            }
            if let leader, let running = leader.running { request = leader.propose(change, running) }
            return false
        } otherwise: { [self] in
            referee.fail("the cluster does not take \(change)")
        }
    }

    /// Restores one of the revisions that the archive lists last, with the code of `etcdutl`.
    func restore(except leftOut: Member? = nil) {
        stop(members)
        then { [self] in
            guard let span = Catalog(cluster.archiveFolder)?.spans.last else {
                return referee.fail("the archive has nothing to restore")
            }
            let revision = max(oldestRevision(of: span), span.last.revision - Int64(chance.below(30)))
            cluster.note("operator: restores revision \(revision)")
            let restored = try ArchiveChecker(cluster: cluster).replay(.revision(revision), from: span.folder)
            suspect(members)
            referee.beginHistory(from: restored.digest, voters: members.map(\.id))
            for member in members where member !== leftOut {
                try restore(member, at: revision, from: span.folder)
            }
        }
        start(members)
        recover(.byItself, members.filter { $0 !== leftOut })
    }

    /// The span has every revision from this one on. A bump may have skipped earlier ones.
    func oldestRevision(of span: MomentSpan) -> Int64 {
        max(span.first.revision, referee.bumpedRevisions.last { $0 <= span.last.revision } ?? 1)
    }

    /// The member must be down.
    func restore(_ member: Member, at revision: Int64, from folder: String) throws {
        let scratch = try ScratchDirectory()
        var plan = RestorePlan(
            source: folder, dataDirectory: scratch.path, members: members.map { $0.record() },
            localID: member.id)
        (plan.target, plan.logOptions) = (.revision(revision), member.recovery.logOptions)
        plan.nonce = chance.next() | 1 << 63
        cluster.id = try Restore(plan).run().clusterID
        try member.replaceFiles(by: DirectoryCopy(in: scratch))
    }
}
