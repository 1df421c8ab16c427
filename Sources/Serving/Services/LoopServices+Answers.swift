import EtcdAPI
import HTTP
import MVCC
import Net
import Raft
import Replication
import Scheduling
import Store

/// Takes the answers and events that Server delivers on this loop. `Engine` says which answer belongs to
/// which request.
extension LoopServices {
    package func handle(_ answer: EngineAnswer) {
        switch answer {
        case .dropped(let ids, let reason): dropped(ids, reason)
        case .readsDropped(let tokens): readsDropped(tokens)
        case .performed(let id, let result): maintenance.performed(id, result)
        case .copied(let id): maintenance.copied(id)
        case .leaderAnswered(let id, let answer): leaderAnswered(id, answer)
        case .worked(let id, let result):
            auth.worked(id, result)
            requests.jobs.finished(id)
        case .spent(let id, let time): call(waitingFor: id)?.account?.charge(time)
        case .appliedSlowly(let id, let fields):
            context.log?.reportSlow(applying: fields, for: call(waitingFor: id))
        case .compacted(let revision): kv.compacted(through: revision)
        case .leaderChanged: leaderChanged()
        }
    }

    private func call(waitingFor id: UInt64) -> GRPCCall? {
        if let job = requests.runningJob, job.id == id { return job.call }
        return requests.waiters[id]?.call?.0 ?? auth.passwords[id]?.call.0
    }

    /// Answers calls whose entries were applied, the last of them at this time.
    package func replies(_ replies: [Reply], applied: MonotonicTime = MonotonicTime(nanoseconds: 0)) {
        responder.refreshTerm()
        responder.answering.applied = applied
        for reply in replies {
            guard let waiter = requests.waiters.remove(reply.id) else {
                if case .deferred(let answer) = reply.outcome { answer.release() }
                continue
            }
            waiter.caller?.releaseRequest()
            responder.answering.ready.nanoseconds = reply.committed
            answer(waiter, reply.outcome)
        }
        responder.answering = AnswerTimes()
    }

    /// Fails calls whose proposals were refused.
    func dropped(_ ids: [UInt64], _ reason: Refusal.Reason) {
        let status: GRPCStatus =
            switch reason {
            case .dropped: .proposalDropped
            case .tooManyRequests: .tooManyRequests
            }
        for id in ids {
            guard let waiter = requests.waiters.remove(id) else { continue }
            responder.counters.proposalsFailed += 1
            requests.fail(waiter, reason != .tooManyRequests && sendsOn(dropped: waiter) ? .sentOn : status)
        }
    }

    /// Performs the reads of `tokens`: this member has applied everything up to their read points.
    package func readable(_ tokens: [UInt64]) {
        responder.refreshTerm()
        for token in tokens {
            for read in requests.takeReads(answeredBy: token) { perform(read) }
        }
        responder.answering = AnswerTimes()
    }

    /// Counts read rounds that no leader has answered. Their reads are tried again until they time out.
    func readsDropped(_ tokens: [UInt64]) {
        responder.counters.failedReadIndexes += UInt64(tokens.count)
    }

    /// Everything up to `revision` can be read. Watchers get the events at the end of the pass.
    package func visible(_ revision: Int64) {
        watches.watchers.haveWork = true
    }

    /// Has to be called with the answer of the leader, or when no leader could be asked.
    func leaderAnswered(_ id: UInt64, _ answer: LeaderAnswer) {
        guard let waiter = requests.leaderWaiters.removeValue(forKey: id) else { return }
        responder.refreshTerm()
        switch (waiter, answer) {
        case (.keepAlive(let stream, let number), _): stream.leaderAnswered(answer, number: number)
        case (.timeToLive(let call, let lease, let keys), .timeToLive(let found)):
            leases.respondTimeToLive(call, lease: lease, found, keys)
        case (.timeToLive(let call, let lease, let keys), .failed(.leaseNotFound)):
            leases.respondTimeToLive(call, lease: lease, nil, keys)
        case (.promote(let call), .members(let all)):
            cluster.respondMembers(call, .memberPromote, member: nil, all: all)
        case (.change, .proposed): break
        case (.change(let request), .failed(let failure)): cluster.changeFailed(request, failure)
        case (.timeToLive(let call, _, _), .failed(let failure)):
            responder.finish(call, .leaseTimeToLive, GRPCStatus(leader: failure))
        case (.promote(let call), .failed(let failure)):
            responder.finish(call, .memberPromote, GRPCStatus(leader: failure))
        default: fatalError("the leader's answer \(answer) is none to the request")
        }
    }

    /// Fails waiting reads because this member knows another leader than before, or none. Logins, and writes
    /// that wait for their admission, go on with the next leader: Go's client would not repeat them.
    /// So do the reads that need no leader in etcd.
    func leaderChanged() {
        let failing = requests.reads.remove { read, _ in
            switch read {
            case .authenticate, .admission: false
            default: !read.mayBeStale
            }
        }
        responder.counters.failedReadIndexes += UInt64(failing.count)
        for read in failing { requests.fail(read, .leaderChanged) }
    }

    /// Gives tasks their turns, sends new events, and asks for one read point for the reads of the pass.
    ///
    /// True when watchers or tasks have more to do: another pass must follow without sleeping.
    @discardableResult package func endOfPass() -> Bool {
        if requests.scheduler.isLogPaused { requests.endPauseIfDue() }
        kv.resumeLoadedReads()
        if !requests.walWaits.isEmpty { requests.reviewWALWaits() }
        responder.clients.endOfPass(clock: context.clock)
        if watches.watchers.haveWork || watches.watchers.hub.hasRecordsArrived {
            responder.refreshTerm()
            watches.advance()
            responder.clients.chargeWatches(until: context.clock())
        }
        requests.launchReads()
        kv.releaseIdleReads()
        kv.endOfPass()
        return requests.scheduler.isDue || watches.watchers.haveWork || requests.reads.gatheredSubject != nil
    }

    /// Ends calls that have timed out, repeats read rounds, and does the periodic work. Called about every
    /// 100 ms.
    package func tick(now: MonotonicTime) {
        requests.now = now
        responder.refreshTerm()
        for waiter in requests.waiters.removeExpired(now: now) {
            responder.counters.proposalsFailed += 1
            requests.fail(waiter, requests.timeoutStatus())
        }
        for read in requests.takeUnconfirmedReads() { perform(read, isConfirmed: false) }
        responder.answering = AnswerTimes()
        requests.expireReads()
        requests.retryReads()
        responder.clients.tick()
        kv.tick()
        auth.tick()
        expiry?.tick()
        if index == 0 { context.revisionAges?.note(context.keyspace.currentRevision, at: context.leaseTime) }
        leases.tick(loop: index)
        watches.tick()
        requests.unread.count(in: requests.scheduler) {
            watches.streams.values.map(\.call)
                + concurrency.open.values.compactMap { ($0 as? ObserveStream)?.call }
        }
        followFault()
        followAvailability()
        maintenance.tickMoves()
        publishCountersIfDue()
    }

    /// Evaluates a read whose read point is reached, unless its call has ended.
    private func perform(_ read: PendingRead, isAdmitted: Bool = false, isConfirmed: Bool = true) {
        if let (call, method) = read.call {
            call.releaseRequest()
            guard call.isOpen else { return }
            let room = requests.scheduler.limits.readAnswerBytes
            if !isAdmitted, !call.admitsAnswer(bytes: room), let size = read.listingBytes {
                return requests.awaitRoom(for: call, method, bytes: room, holding: size) { [self] in
                    perform(read, isAdmitted: true)
                }
            }
            responder.answering.ready = max(call.passBegan, responder.lastCall.ended)
        }
        switch read {
        case .range(let call, let query): kv.evaluate(call, query, since: responder.answering.ready)
        case .rangeStream(let call, let query): kv.startStreaming(call, query)
        case .txn(let call, let transaction): kv.evaluate(call, transaction)
        case .maintenance(let call, let method, let operation):
            maintenance.begin(operation, for: call, method, isCurrent: isConfirmed)
        case .memberList(let call): cluster.respondMemberList(call)
        case .authStatus(let call): auth.respondStatus(call)
        case .downgrade(let call, let request): maintenance.continueDowngrade(call, request)
        case .authenticate(let call, let login): auth.checkPassword(call, login)
        case .admission(let parked): resume(parked)
        case .timeToLive(let call, let lease, let keys): leases.tellTimeToLive(call, lease: lease, keys)
        case .renewals(let stream, let round): stream.confirmed(through: round)
        case .step(let step): step.readable()
        }
    }

    private func answer(_ waiter: Waiter, _ deferred: DeferredAnswer) {
        switch waiter {
        case .put(let call): kv.respond(call, .put, deferred)
        case .txn(let call): kv.respond(call, .txn, deferred)
        case .deleteRange(let call): kv.respond(call, .deleteRange, deferred)
        case .step(let step): step.replied(.deferred(deferred))
        default: deferred.release()
        }
    }

    private func answer(_ waiter: Waiter, _ outcome: Outcome) {
        if case .deferred(let deferred) = outcome { return answer(waiter, deferred) }
        if case .step(let step) = waiter { return step.replied(outcome) }
        if case .noSpace(let call, let method) = waiter {
            return responder.finish(call, method, GRPCStatus(.noSpace))
        }
        if case .failure(let error) = outcome { return requests.fail(waiter, GRPCStatus(error)) }
        switch (waiter, outcome) {
        case (.put(let call), .put(let revision, let previous)):
            kv.respondPut(call, revision: revision, previous: previous)
        case (.deleteRange(let call), .deleteRange(let revision, let deleted, let previous)):
            kv.respondDeleteRange(call, revision: revision, deleted: deleted, previous: previous)
        case (.txn(let call), .txn(let revision, let response)):
            kv.respondTxn(call, revision: revision, response: response)
        case (.compaction(let call, let physical), .compaction(let revision, let compacted)):
            kv.compactionApplied(call, physical: physical, revision: revision, compacted: compacted)
        case (.leaseGrant(let call), .leaseGrant(let revision, let id, let ttl)):
            leases.respondLeaseGrant(call, revision: revision, id: id, ttl: ttl)
        case (.leaseRevoke(let call), .leaseRevoke(let revision)):
            responder.respond(call, .leaseRevoke, responder.responses.begin(revision: revision))
        case (.alarm(let call), .alarm(let revision, let alarms)):
            maintenance.respondAlarm(call, revision: revision, alarms: alarms)
        case (.memberAdd, .members(let member, let all)), (.memberRemove, .members(let member, let all)),
            (.memberUpdate, .members(let member, let all)), (.memberPromote, .members(let member, let all)):
            if let (call, method) = waiter.call {
                cluster.respondMembers(call, method, member: member, all: all)
            }
        case (.downgrade(let call), .downgradeInfo), (.downgrade(let call), .clusterVersion):
            maintenance.respondDowngrade(call)
        case (.auth(let call, let method), .auth(let outcome)): auth.respondAuth(call, method, outcome)
        case (.token(let call, let login, let revision), .auth(let outcome)):
            auth.respondToken(call, login, checkedAt: revision, outcome)
        case (.expiry(let lease), .leaseRevoke(let revision)):
            if context.audit != nil { responder.endAudit(expiryOf: lease, revision: revision) }
        case (.leaseCheckpoint, _), (.departure, _): break
        default: fatalError("the reply \(outcome) does not answer \(waiter)")
        }
    }
}
