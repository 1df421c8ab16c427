import MVCC
import MemberCore
import Raft
import Replication
import Store

/// Answers the clients of the member and makes its own requests, as the event loops and the housekeeper of
/// the daemon do.
extension Member {
    /// Takes a request of a client.
    func take(_ request: Request, in running: Running) {
        guard let client = request.client else {
            fatalError("A request without a client was handled like a client's.")
        }
        let waiter = Running.Waiter(client: client, call: request.call)
        switch request.operation {
        case .range(let query): read(query, for: waiter, running)
        case .keepAlive(let lease): renew(lease, for: waiter, running)
        case .change(let change): propose(change, for: waiter, running)
        default: propose(request.operation, for: waiter, running)
        }
    }

    private func propose(_ operation: Operation, for waiter: Running.Waiter?, _ running: Running) {
        let id = running.ids.draw()
        let call = waiter.map { CallID(client: $0.client, number: $0.call) }
        cluster.referee.proposed(id, operation, call: call)
        if let waiter {
            running.waiters[id] = waiter
            cluster.clients[waiter.client].proposed(id, call: waiter.call)
        }
        submit(ProposedEntry(tag: id, data: operation.entry(id: id)), running)
    }

    private func propose(_ change: MembershipChange, for waiter: Running.Waiter, _ running: Running) {
        let id = running.ids.draw()
        cluster.referee.proposed(
            id, .change(change), call: CallID(client: waiter.client, number: waiter.call))
        running.waiters[id] = waiter
        cluster.clients[waiter.client].proposed(id, call: waiter.call)
        tell(.proposeConfigurationChange(tag: id, change.proposal(id: id)), in: running)
    }

    /// Takes what a turn of the apply worker means to the clients.
    func take(_ batch: AppliedBatch, _ running: Running) {
        for reply in batch.replies {
            if reply.id == running.publishing { running.isPublished = true }
            answer(reply.id, Answer(reply.outcome), in: running)
        }
        if batch.visible != nil { showLater(running) }
        for token in batch.readable { evaluate(token, running) }
    }

    /// Answers the caller that waits for `id`, if there is one.
    func answer(_ id: UInt64, _ answer: @autoclosure () -> Answer, in running: Running) {
        guard let waiter = running.waiters.removeValue(forKey: id) else { return }
        cluster.answer(waiter.client, waiter.call, answer(), after: chance.between(50, 2_000))
    }

    // Reads.

    private func read(_ query: Operation.Query, for waiter: Running.Waiter, _ running: Running) {
        var waiter = waiter
        waiter.query = query
        let token = running.ids.draw()
        running.waiters[token] = waiter
        if query.isSerializable {
            evaluate(token, running)
        } else {
            tell(.readIndex(token: token), in: running)
        }
    }

    private func evaluate(_ token: UInt64, _ running: Running) {
        guard let waiter = running.waiters[token] else { return }
        if let lease = waiter.lease {
            running.waiters[token] = nil
            if let term = waiter.term { running.leaderLease.confirm(term, asked: waiter.asked) }
            return renewNow(lease, for: waiter, running)
        }
        guard let query = waiter.query else { return }
        var range = RangeQuery(
            key: Key.bytes(query.span.first), rangeEnd: query.span.end.map(Key.bytes) ?? [])
        range.revision = query.revision
        range.limit = Int64(query.limit)
        do throws(ReadError) {
            let found = try RangeAnswer.select(range, from: running.reader)
            defer { found.release() }
            var body: [UInt8] = []
            do { try found.append(to: &body) } catch { throw .failed(error) }
            answer(token, .range(revision: found.revision, Answer.Found(body[...])), in: running)
        } catch .refused(let error) {
            answer(token, .refused(error), in: running)
        } catch {
            cluster.referee.fail("member \(place) cannot read: \(error)")
        }
    }

    // Leases.

    /// A leader answers once a quorum has confirmed that it still leads, and once it has applied what was
    /// committed before, as in Services (`KeepAliveStream`). Another member forwards the request.
    private func renew(_ lease: Int64, for waiter: Running.Waiter, _ running: Running) {
        let status = running.replica.status
        let isCertain =
            status.role == .leader && !status.hasOfferedLeadership && running.published >= status.committed
            && running.leaderLease.covers(status.term, at: leaseTime)
        if isCertain || !running.lessor.isPrimary { return renewNow(lease, for: waiter, running) }
        var waiter = waiter
        waiter.lease = lease
        waiter.asked = leaseTime
        waiter.term = status.role == .leader ? status.term : nil
        let token = running.ids.draw()
        running.waiters[token] = waiter
        tell(.readIndex(token: token), in: running)
    }

    private func renewNow(_ lease: Int64, for waiter: Running.Waiter, _ running: Running) {
        let answer: Answer
        switch running.lessor.renew(id: lease, at: leaseTime) {
        case .renewed(let ttl): answer = .renewed(ttl: ttl)
        case .notFound: answer = .renewed(ttl: 0)
        case .needsCheckpointReset, .expired: answer = .unknown
        case .notPrimary:
            return cluster.forward(lease: lease, for: waiter, to: running.replica.status.leader, from: self)
        }
        cluster.answer(waiter.client, waiter.call, answer, after: chance.between(50, 2_000))
    }

    /// The member publishes its attributes, and does so again when the answer is overdue.
    func keepHouse(_ running: Running) {
        plan(.housekeeping(running.boot), in: cluster.scenario.callTimeout / 6)
        if !running.isPublished, running.replica.status.leader != nil { publish(running) }
    }

    /// Is called at every tick, and searches at the daemon's pace unless the search hangs. Expired leases are
    /// revoked through the log.
    func searchExpiredLeases(_ running: Running) {
        running.sinceSearch += .microseconds(cluster.scenario.tick)
        guard running.sinceSearch >= MemberSettings.expiryInterval, endOfHang(.expiry) == nil else { return }
        running.sinceSearch = .zero
        running.status.countExpiryPass()
        guard running.status.standing.leader == id else { return }
        let term = running.status.standing.term
        let expired = running.lessor.expired(at: leaseTime)
        // The replica is another thread, and may no longer lead when it gets this.
        if !expired.isEmpty {
            plan(.expire(running.boot, term, expired), in: chance.skewed(10, 400_000))
        }
    }

    /// Revokes expired leases through the log, unless another member leads now.
    func expire(_ leases: [Int64], in term: Term, _ running: Running) {
        for lease in leases {
            let id = running.ids.draw()
            let operation = Operation.revoke(lease: lease)
            cluster.referee.proposed(id, operation, call: nil, isExpiry: true)
            let entry = ProposedEntry(tag: id, data: operation.entry(id: id))
            tell(.proposeWhileLeading(term, [entry]), in: running)
        }
    }

    private func publish(_ running: Running) {
        let id = running.ids.draw()
        let operation = Operation.attributes(self.id, name: "m\(place)")
        cluster.referee.proposed(id, operation, call: nil)
        running.publishing = id
        tell(.propose([ProposedEntry(tag: id, data: operation.entry(id: id))]), in: running)
    }

    // Watches.

    func showLater(_ running: Running) {
        plan(showIn: chance.between(1, 2_000), running)
    }

    private func plan(showIn delay: UInt64, _ running: Running) {
        if running.isShowPlanned { return }
        running.isShowPlanned = true
        plan(.showWatchers(running.boot), in: delay)
    }

    func showWatchers(_ running: Running) {
        running.isShowPlanned = false
        var budget = WatchHub.Budget()
        if chance.happens(300) { budget.revisions = Int64(1 + chance.below(5)) }
        budget.syncedRevisions = budget.revisions
        do {
            let hasMore = try running.hub.advance(budget, into: running.screen)
            for watcher in running.screen.takeResumable(&chance) { running.hub.resume(watcher) }
            if hasMore { showLater(running) }
            // The client reads again after a while.
            if running.screen.hasBlocked { plan(showIn: chance.between(1_000, 60_000), running) }
        } catch {
            cluster.referee.fail("member \(place) cannot show its watchers: \(error)")
        }
    }
}
