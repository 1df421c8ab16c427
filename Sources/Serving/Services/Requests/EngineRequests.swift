import DequeModule
import EtcdAPI
import HTTP
import Net
import Raft
import Replication
import Scheduling
import Store

/// What the services of one event loop have asked of the `Engine`: entries, read points, and answers of the
/// leader.
///
/// Each request has a new id, whose low four bits name this loop for the answer. It waits here until its
/// answer, its timeout or the shutdown; `LoopServices` then takes it out and passes it to its service.
final class EngineRequests {
    let context: ServicesContext
    let responder: Responder
    let access: Access
    private var ids: RequestIDs
    var waiters = Waiters<Waiter>()
    let scheduler: Scheduler
    let jobs: BackgroundJobs
    var runningJob: RunningJob?
    var reads: ReadRounds
    var walWaits: Deque<WALWait> = []
    var leaderWaiters: [UInt64: LeaderWaiter] = [:]
    /// The bytes of entries since the last portion, what is left of the present one, and when it may begin.
    var portion = (bytes: 0, left: 0, start: MonotonicTime(nanoseconds: 0))
    /// The time of the last tick.
    var now: MonotonicTime
    var unread = UnreadStreams()

    init(_ context: ServicesContext, _ responder: Responder, _ access: Access, loop: Int) {
        self.context = context
        self.responder = responder
        self.access = access
        scheduler = responder.clients.scheduler
        jobs = BackgroundJobs(context.engine)
        ids = context.boot.ids(loop: loop)
        reads = ReadRounds(
            tick: context.limits.heartbeatInterval, electionTimeout: context.limits.electionTimeout)
        now = context.clock()
    }

    /// The time at which a request that is made now times out. The last tick may be long ago, if the process
    /// was paused or the thread has waited for a page.
    var deadline: MonotonicTime { context.clock() + context.limits.requestTimeout }

    /// Calls that wait for their clients to read are left out. Jobs among those hold no `requestBytes`.
    var isEmpty: Bool {
        waiters.count == 0 && reads.count == 0 && leaderWaiters.isEmpty && runningJob == nil
            && walWaits.isEmpty && scheduler.waiting[.time] == 0
            && (scheduler.waiting[.worker] == 0 || scheduler.held.requestBytes == 0)
    }

    func drawID() -> UInt64 { ids.draw() }

    /// Whether this member leads, and has applied everything that is committed, as of a moment within this
    /// call. The time is read first: what follows then holds at that moment, or the lease does not cover it.
    var isCertainToLead: Bool {
        let now = context.leadershipTime
        let status = context.engine.status
        return status.leader == context.member && !status.hasOfferedLeadership
            && status.applied >= status.committed
            && reads.lease.covers(status.term, at: now)
    }

    /// Asks for one read point for all linearizable reads of this pass, and for one for its renewals.
    func launchReads() {
        while let subject = reads.gatheredSubject {
            let token = drawID()
            let status = context.engine.status
            // The leader's lease counts from here. From the last tick, it would often be over already.
            let leadership = status.leader == context.member ? (status.term, context.leadershipTime) : nil
            reads.launch(
                subject, token: token, leadership: leadership, now: context.clock(),
                timeout: context.limits.requestTimeout)
            context.engine.readIndex(token, of: subject)
        }
    }

    /// Repeats the read rounds that have had no answer for too long.
    func retryReads() {
        for (token, subject) in reads.retry(now: now) {
            responder.counters.slowReadIndexes += 1
            context.log?.reportRetry(token, after: reads.retryInterval)
            context.engine.readIndex(token, of: subject)
        }
    }

    /// The reads that may go on now that this member has applied the read point of `token`.
    ///
    /// A member that was added as a voter answers no linearizable read before it is one. An operator who sees
    /// it healthy, or reads a key through it, goes on to the next member: were that one stopped now, the
    /// quorum would be lost. Those reads wait as if they had no answer.
    func takeReads(answeredBy token: UInt64) -> [PendingRead] {
        context.membership.localRole == .comingVoter ? reads.answeredInPart(token) : reads.answered(token)
    }

    func askLeader(_ request: LeaderQuery, _ waiter: LeaderWaiter) {
        let id = drawID()
        leaderWaiters[id] = waiter
        context.engine.askLeader(id, request)
    }

    /// Ends all calls that wait here.
    func endAll(_ status: GRPCStatus) {
        for waiter in waiters.removeAll() { fail(waiter, status) }
        for read in reads.removeAll() { fail(read, status) }
        for waiter in leaderWaiters.values {
            switch waiter {
            // Streams are ended together, and calls that wait for an entry are in `waiters`.
            case .keepAlive, .change: break
            case .timeToLive(let call, _, _): responder.finish(call, .leaseTimeToLive, status)
            case .promote(let call): responder.finish(call, .memberPromote, status)
            }
        }
        leaderWaiters.removeAll()
        for wait in exchange(&walWaits, with: []) { wait.then(false) }
        runningJob.take()?.refused(status)
        jobs.forgetAll()
        scheduler.dropAll()
    }

    /// The status for a request that has timed out: it tells the probable reason.
    func timeoutStatus() -> GRPCStatus {
        let start = now + (.zero - context.limits.requestTimeout)
        let status = context.engine.status
        if let elected = status.leaderSince, start < elected,
            elected - start < context.limits.electionTimeout * 2
        {
            return .timedOutOverLeader
        }
        guard let leader = status.leader else { return .requestTimedOut }
        let active = context.engine.activePeers
        func isHeard(_ id: MemberID) -> Bool {
            id == context.member || active[id].map { $0 <= start } ?? false
        }
        if leader != context.member { return isHeard(leader) ? .requestTimedOut : .timedOutOverConnection }
        let voters = context.membership.members.filter { !$0.isLearner }
        let heard = voters.count { isHeard($0.id) }
        return heard > voters.count / 2 ? .requestTimedOut : .timedOutOverConnection
    }

    /// Ends a call whose proposal gets no answer.
    func fail(_ waiter: Waiter, _ status: GRPCStatus) {
        waiter.caller?.releaseRequest()
        switch waiter {
        case .step(let step): step.failed(status)
        case .expiry(let lease):
            context.log?.reportRefusal(of: lease, status)
            if context.audit != nil { responder.endAudit(expiryOf: lease, revision: nil) }
            context.lessor.revokeRefused(id: lease, at: context.leaseTime)
        case .leaseCheckpoint, .departure: break
        default:
            guard let (call, method) = waiter.call else { return }
            responder.finish(call, method, status)
        }
    }

    /// Ends a read that gets no read point.
    func fail(_ read: PendingRead, _ status: GRPCStatus) {
        switch read {
        case .step(let step): step.failed(status)
        // The stream has its own timeout and tries again.
        case .renewals(let stream, _): stream.confirmationFailed()
        default:
            guard let (call, method) = read.call else { return }
            call.releaseRequest()
            responder.finish(call, method, status)
        }
    }
}
