import MemberCore
import Raft
import Replication

/// Drives the replica worker and the journal worker, one turn at a time.
extension Member {
    /// Adds an event for the replica, whose next turn handles all that have come by then.
    func tell(_ event: Replica.Event, in running: Running) {
        if case .message(let message) = event { return tell(.messages([message]), running) }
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

    /// A tick passes. All ticks that pass during a write of the replica worker count as one.
    func tick(_ running: Running) {
        plan(.tick(running.boot), in: tickInterval)
        running.loop.tick()
        repeatOvertakenSnapshot(running)
        watchVolume(running)
        supervise(running)
        guard self.running != nil else { return }
        running.inbox.append(.connected(Set(linkedPeers.map(\.id))))
        running.tickDue = running.tickDue ?? now
        decide(running)
    }

    /// A turn of the replica worker, unless that is writing the log.
    func decide(_ running: Running) {
        guard running.ownWriteBegan == nil else { return }
        if let due = running.tickDue.take() {
            running.replicaWorker.tick(late: now - due, at: now)
            let wasDisturbed = cluster.now < disturbedUntil + 2 * tickInterval
            cluster.referee.expect(
                running.replicaWorker.impediment != .expiry || wasDisturbed,
                "member \(place) finds the expiry of leases stalled, although its event loop runs")
        }
        let inputs = running.inbox
        running.inbox.removeAll(keepingCapacity: true)
        drive(running) { () throws(MemberFailure) in
            try running.replicaWorker.turn(inputs, at: now, into: &running.outbox)
        }
    }

    /// Proposes the entries of a pass of the event loop. Half of those that suit the short path try it.
    func submit(_ entries: [ProposedEntry], haveFewKeys: Bool, _ running: Running) {
        var isTaken = false
        if running.ownWriteBegan == nil, haveFewKeys, ShortPath.suits(entries, running.backlogs),
            chance.happens(500)
        {
            let isMailWaiting = !running.inbox.isEmpty || !running.applying.isEmpty
            drive(running) { () throws(MemberFailure) in
                isTaken = try running.replicaWorker.beginShortPath(
                    entries, isMailWaiting: isMailWaiting, at: now, into: &running.outbox)
            }
        }
        if !isTaken { tell(.proposals(entries), running) }
    }

    /// Makes one call of the replica worker, delivers its letters, and begins the write that is due.
    func drive(_ running: Running, _ call: () throws(MemberFailure) -> Void) {
        let (before, voters) = (running.replica.status, running.replica.configuration.voters)
        do { try call() } catch { return end(for: error) }
        if before.role == .leader { checkCommit(of: running.replica, since: before, by: voters) }
        if before.role == .candidate, running.replica.status.role == .leader {
            running.leaderChecker = LeaderChecker(candidate: before)
        }
        if isHealing { observeStalemate(running) }
        observeLeadership(running)
        deliver(running)
        if let due = running.replicaWorker.turnDue, due.nanoseconds != running.alarm?.nanoseconds {
            running.alarm = due
            plan(.turn(running.boot), in: UInt64(max(0, due.nanoseconds - now.nanoseconds)) / 1000)
        }
        if running.replicaWorker.isWriteDue {
            running.ownWriteBegan = now
            plan(.written(running.boot), in: syncTime())
        } else if running.replicaWorker.shortPath.isUnderWay {
            endShortPath(running)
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

    /// Now and then the apply worker is not free, and gets the entries by its mailbox.
    private func endShortPath(_ running: Running) {
        let isFree = endOfHang(.apply) == nil && chance.happens(900)
        cluster.note("member \(place) goes the short path\(isFree ? "" : " up to the log")")
        if isFree {
            let decided = running.replicaWorker.shortPath.decided
            decided.forEach(witness)
            apply(decided, running)
            let batch = running.applyWorker.endTurn(applied: now, answering: 0, into: &running.outbox)
            running.loop.tell(.applied(batch))
        }
        running.replicaWorker.endShortPath(isApplied: isFree, into: &running.outbox)
        deliver(running)
    }

    // The log.

    /// The disk has finished: the write is durable, or the member stops.
    func finishWrite(_ running: Running) {
        if let end = endOfHang(.disk) { return cluster.queue.add(.written(running.boot), at: end) }
        do { try write(running) } catch { return end(for: error) }
        guard let began = running.ownWriteBegan.take() else {
            if !running.journaling.isEmpty { plan(.written(running.boot), in: syncTime()) }
            return deliver(running)
        }
        drive(running) { () throws(MemberFailure) in
            try running.replicaWorker.written(since: began, at: now, into: &running.outbox)
        }
        // A turn may have been due meanwhile.
        planTurn(running)
    }

    /// A turn of the catch-up worker. Now and then it was idle for so long that it has closed its segments.
    func readWAL(_ request: LogRead, _ running: Running) {
        cluster.note("member \(place) reads behind \(request.after.rawValue) for \(request.member.hex)")
        cluster.count(.entriesAreReadFromTheWAL)
        if chance.happens(20) { running.catchUpWorker.closeSegments() }
        running.catchUpWorker.take(request, into: &running.outbox)
        deliver(running)
    }

    /// Lets the worker that owns the log do its next piece of work on it.
    func write(_ running: Running) throws(MemberFailure) {
        if running.replicaWorker.isWriteDue { return try running.replicaWorker.write() }
        let input = running.journaling.removeFirst()
        try running.journalWorker.take(input, into: &running.outbox)
        guard case .write(let write) = input else { return }
        running.synced = write.entries.last?.index ?? write.snapshot?.id.index ?? running.synced
    }
}
