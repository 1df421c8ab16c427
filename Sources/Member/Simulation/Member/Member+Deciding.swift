import MemberCore
import Raft
import Replication

/// Drives the replica worker and the journal worker, one turn at a time.
extension Member {
    /// Adds an event for the replica, whose next turn handles all that have come by then.
    func tell(_ event: Replica.Event, in running: Running) {
        if case .message(let message) = event {
            running.durableChecker.noteArrival(of: message)
            return tell(.messages([message]), running)
        }
        if case .readIndex(let token, let subject, _) = event {
            running.readChecker.noteOwnRequest(
                token, of: subject, running.replica.status,
                voterCount: running.replica.configuration.voters.count)
        }
        tell(.event(event), running)
    }

    func tell(_ input: ReplicaInput, _ running: Running) {
        running.inbox.append(input)
        planTurn(running)
    }

    func planTurn(_ running: Running) {
        if running.isTurnPlanned { return }
        running.isTurnPlanned = true
        plan(.turn(running.boot), in: chance.skewed(0, cluster.scenario.turnTime))
    }

    func tick(_ running: Running) {
        plan(.tick(running.boot), in: tickInterval)
        running.loop.tick()
        repeatOvertakenSnapshot(running)
        watchVolume(running)
        supervise(running)
        guard self.running != nil else { return }
        running.inbox.append(.connected(Set(linkedPeers.map(\.id))))
        running.replicaWorker.tick(late: .zero, at: now)
        cluster.referee.expect(
            running.status.health.impediment != .expiry || cluster.now < disturbedUntil + 2 * tickInterval,
            "member \(place) finds the expiry of leases stalled, although its event loop runs")
        decide(running)
    }

    /// A turn of the replica worker.
    func decide(_ running: Running) {
        let inputs = running.inbox
        running.inbox.removeAll(keepingCapacity: true)
        drive(running) { () throws(MemberFailure) in
            try running.replicaWorker.turn(inputs, at: now, into: &running.outbox)
        }
    }

    /// Makes one call of the replica worker, and delivers its letters.
    func drive(_ running: Running, _ call: () throws(MemberFailure) -> Void) {
        let (before, voters) = (running.replica.status, running.replica.configuration.voters)
        do { try call() } catch { return end(for: error) }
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
        observeLeadership(running)
        deliver(running)
        if let due = running.replicaWorker.turnDue, due.nanoseconds != running.alarm?.nanoseconds {
            running.alarm = due
            plan(.turn(running.boot), in: UInt64(max(0, due.nanoseconds - now.nanoseconds)) / 1000)
        }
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

    /// Comes before the delivery, because the chase of leaders cuts them off before their messages are sent.
    private func observeLeadership(_ running: Running) {
        let commits = running.outbox.letters.contains {
            if case .apply(.committed) = $0 { true } else { false }
        }
        if running.leads, commits { cluster.chase?.commits(self, in: cluster) }
        let status = running.replica.status
        let leads = status.role == .leader
        if leads { cluster.referee.leads(id, in: status.term) }
        if leads, !running.leads { cluster.chase?.elected(self, in: cluster) }
        running.leads = leads
    }

    // The log.

    /// The disk has finished: the write is durable, or the member stops.
    func finishWrite(_ running: Running) {
        if let end = endOfHang(.disk) { return cluster.queue.add(.written(running.boot), at: end) }
        do { try write(running) } catch { return end(for: error) }
        if !running.journaling.isEmpty { plan(.written(running.boot), in: syncTime()) }
        deliver(running)
    }

    /// A turn of the catch-up worker. Now and then it was idle for so long that it has closed its segments.
    func readWAL(_ request: LogRead, _ running: Running) {
        cluster.note("member \(place) reads behind \(request.after.rawValue) for \(request.member.hex)")
        cluster.count(.entriesAreReadFromTheWAL)
        if chance.happens(20) { running.catchUpWorker.closeSegments() }
        running.catchUpWorker.take(request, into: &running.outbox)
        deliver(running)
    }

    /// Lets the journal worker do its next piece of work.
    func write(_ running: Running) throws(MemberFailure) {
        let input = running.journaling.removeFirst()
        if case .snapshot(let checkpoint) = input { judge(checkpoint: checkpoint.id.index, running) }
        try running.journalWorker.take(input, into: &running.outbox)
        guard case .write(let write) = input else { return }
        running.synced = write.entries.last?.index ?? write.snapshot?.id.index ?? running.synced
    }
}
