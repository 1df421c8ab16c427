import Raft
import Replication
import RunningMember
import Store

/// Shows the checkers what the drivers have done.
extension Member {
    /// The member may be down afterwards.
    func observe(_ running: Running) {
        if running.recorder.steps.isEmpty { return }
        var hasApplied = false
        for step in exchange(&running.recorder.steps, with: []) where self.running === running {
            switch step {
            case .turn(let replica, let inputs, let letters):
                running.observed = replica
                observe(inputs, running)
                observeTurn(running, letters)
                for letter in letters { observe(letter, running) }
                running.observed = nil
            case .applied(let isSnapshot):
                hasApplied = true
                running.appliesSinceCompared += isSnapshot ? cluster.scenario.appliesPerCompare : 1
                if isSnapshot { tokensLost = cluster.now }
            case .tookByPeers(let input): carry(input, running)
            case .expiry(let entry, let term):
                let lease = cluster.referee.proposedExpiry(entry.tag, entry.data)
                let delay = cluster.tormentor.delayOfExpiry(lease, at: self, in: cluster)
                plan(.expire(running.boot, term, entry), in: delay)
            case .failure(let failure): end(for: failure, running)
            }
        }
        // Only now the referee knows all entries that the state has.
        guard hasApplied, self.running === running else { return }
        if running.appliesSinceCompared >= cluster.scenario.appliesPerCompare { compare(running) }
        if running.isAheadOfWAL { cluster.tormentor.isAheadOfWAL(running, in: cluster) }
        cluster.lasting?.checker.applied(by: self, running)
    }

    private func observe(_ inputs: [ReplicaInput], _ running: Running) {
        for input in inputs {
            switch input {
            case .proposals(let entries):
                for entry in entries { cluster.referee.proposedForClient(entry.tag, entry.data) }
            case .event(.readIndex(let token, let subject, _)):
                let (status, voters) = running.beforeTurn
                running.readChecker.noteOwnRequest(token, of: subject, status, voterCount: voters.count)
            default: break
            }
        }
    }

    private func observeTurn(_ running: Running, _ letters: [Letter]) {
        let (before, voters) = exchange(
            &running.beforeTurn, with: (running.replica.status, running.replica.configuration.voters))
        if before.role == .leader { checkCommit(of: running.replica, since: before, by: voters) }
        if before.role == .candidate, running.replica.status.role == .leader {
            running.leaderChecker = LeaderChecker(
                candidate: before, committed: running.replica.status.committed)
            running.durableChecker.beginTerm()
        }
        if running.durableChecker.hasCommittedAlone(running, since: before) {
            cluster.count(.followerCommitsBeforeItsLeader)
            if let verdict = running.durableChecker.verdict(onCommitOf: running) {
                cluster.referee.fail("follower \(place) \(verdict)")
            }
        }
        if isHealing { observeStalemate(running) }
        observeLeadership(running, letters)
    }

    /// A leader commits only what a majority of the voters has acknowledged. A damaged member may take that
    /// back within the same turn.
    private func checkCommit(of replica: Replica, since before: Node.Status, by voters: [MemberID]) {
        let status = replica.status
        guard status.committed > before.committed, status.role == .leader, status.term == before.term,
            replica.configuration.voters == voters, !cluster.members.contains(where: \.isHealing)
        else { return }
        let count = replica.progress.count { voters.contains($0.id) && $0.match >= status.committed }
        cluster.referee.expect(
            count > voters.count / 2,
            "member \(place) commits \(status.committed.rawValue), which \(count) voters have"
        )
    }

    /// The chase of leaders cuts them off here, before their messages are sent.
    private func observeLeadership(_ running: Running, _ letters: [Letter]) {
        let commits = letters.contains {
            if case .apply(.committed) = $0 { true } else { false }
        }
        if running.leads, commits { cluster.chase?.commits(self, in: cluster) }
        let status = running.replica.status
        let leads = status.role == .leader
        if leads { cluster.referee.leads(id, in: status.term) }
        if leads, !running.leads { cluster.chase?.elected(self, in: cluster) }
        running.leads = leads
    }

    private func observe(_ letter: Letter, _ running: Running) {
        switch letter {
        case .apply(.committed(let entries, _)):
            for entry in entries {
                cluster.referee.committed(entry, by: id)
                cluster.delays.noteCommit(of: entry, at: self, in: cluster)
            }
        case .apply(.readable(let reads)): judge(reads, running)
        case .apply(.restore(let metadata)): interruptInstall(of: metadata, running)
        case .messages(let messages): for message in messages { judge(message, running) }
        case .refused(let refusal): cluster.referee.dropped(refusal.tag)
        case .catchUp(let request):
            cluster.note("member \(place) reads behind \(request.after.rawValue) for \(request.member.hex)")
            cluster.count(.entriesAreReadFromTheWAL)
        default: break
        }
    }

    private func judge(_ reads: [ReadState], _ running: Running) {
        let (status, count) = (running.replica.status, running.replica.configuration.voters.count)
        for read in reads {
            if let verdict = running.readChecker.verdict(on: read, status, voterCount: count) {
                cluster.referee.fail("member \(place): \(verdict)")
            }
        }
    }

    private func judge(_ message: Message, _ running: Running) {
        let verdict =
            running.leaderChecker?.verdict(on: message)
            ?? running.readChecker.verdict(
                on: message, running.replica.status, voters: running.replica.configuration.voters)
            ?? running.durableChecker.verdict(on: message, of: running)
            ?? cluster.transfers.verdict(on: message, of: self)
        if let verdict { cluster.referee.fail(verdict) }
    }

    /// Gives the whole state to the referee.
    func compare(_ running: Running) {
        running.appliesSinceCompared = 0
        // It serves nothing before it has compared its state.
        if isHealing && isSuspect || isLeftOut || hasFlippedBit { return }
        do {
            let state = try ObservedState(running.store, reader: running.reader)
            cluster.referee.compare(state, of: id, at: running.machine.consistentIndex)
        } catch {
            cluster.referee.fail("member \(place) cannot be read: \(error)")
        }
    }
}
