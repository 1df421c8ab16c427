import EtcdAPI
import HTTP
import MVCC
import Net
import Raft
import Replication
import Store
import Wire

/// One LeaseKeepAlive stream: every request is answered in order with the lease's full TTL, or 0 when
/// there is no such lease.
///
/// A request may have to wait, and then everything behind it waits too:
/// - this member leads others, and has to know from a quorum that it still does, and to have applied what
///   was committed before: one read round does for all that the loop was asked in a pass (`ReadRounds`), and
///   for those that come while it holds good (`LeaderLease`);
/// - the lease is past its expiry and its revoke is in the log's hands: answered with 0 once it is gone;
/// - the lease carries a checkpointed rest: a checkpoint of 0 is proposed and applied first;
/// - another member leads: it is asked, for several requests at once, because each answer may wait for
///   the entries that it is applying.
/// The clock tick looks again. While the queue is full or much is unread, the client is held back.
final class KeepAliveStream: GRPCHandler {
    static let waitingMax = 4096
    /// The requests that are forwarded at once. Each takes a connection to the leader.
    static let forwardedMax = 8

    /// The service holds this stream only until it ends. An unowned reference would be counted at each use.
    private let service: LeaseService
    let call: GRPCCall
    /// It is found at the first response, when this member knows the token.
    private(set) lazy var holder = service.holder(of: call)
    private var watchdog: LeaderWatchdog?
    private var waiting: [Request] = []
    /// When the front request times out. Its wait for those before it does not count.
    private var deadline = MonotonicTime(nanoseconds: 0)
    /// When the reset of the front request's lease was proposed; it may get lost, and is then proposed again.
    private var resetProposed: MonotonicTime?
    private var isHalfClosed = false
    /// The requests at the front for which the leader was asked, each with its answer once that has come.
    private var forwarded: [LeaderAnswer?] = []
    /// The number of requests that have left `forwarded`.
    private var forwardedBefore = 0
    /// The read round that was joined last, and the last one that was answered.
    private var joinedRound: UInt64 = 0
    private var confirmedRound: UInt64 = 0

    private struct Request {
        var lease: Int64
        /// Of the header: the store's when the request came, so that it never passes the renewal's.
        var revision: Int64
        /// The read round that gathered when it came.
        var round: UInt64
    }

    init(_ service: LeaseService, _ call: GRPCCall, requiresLeader: Bool) {
        self.service = service
        self.call = call
        watchdog = requiresLeader ? LeaderWatchdog(now: service.requests.now) : nil
        service.keepAlives[call.id] = self
    }

    func acceptsMessage(_ call: GRPCCall) -> Bool {
        waiting.count < Self.waitingMax && !call.hasTooMuchUnread()
    }

    func message(_ call: GRPCCall, _ bytes: borrowing RawSpan) {
        service.responder.countReceived(.leaseKeepAlive, size: bytes.byteCount)
        guard let request = try? IntegerFields(decoding: bytes) else {
            service.responder.counters.keepAliveStreamFailures += 1
            return end(.malformedStreamMessage)
        }
        if waiting.isEmpty, service.renewAtOnce(request.first, for: self) { return }
        if waiting.isEmpty { deadline = service.requests.deadline }
        waiting.append(
            Request(
                lease: request.first, revision: service.context.keyspace.currentRevision,
                round: service.requests.reads.number))
        answerWaiting()
    }

    func halfClosed(_ call: GRPCCall) {
        isHalfClosed = true
        answerWaiting()
    }

    func cancelled(_ call: GRPCCall) {
        service.keepAlives[call.id] = nil
        service.responder.cancelled(call, .leaseKeepAlive)
    }

    func drained(_ call: GRPCCall) {}

    var isWaiting: Bool { !waiting.isEmpty || call.hasBacklog }

    /// Called at every tick.
    func tick() {
        if watchdog?.isLeaderless(
            service.context.engine.status, at: service.requests.now, service.context.limits) == true
        {
            return end(.noLeader)
        }
        answerWaiting()
        if !waiting.isEmpty, deadline <= service.requests.now {
            end(service.requests.timeoutStatus())
        }
    }

    /// Ends the stream if a renewal has waited for half an election timeout, which is several round trips.
    /// Its client then opens another. One that requires a leader is left to the watchdog, because the next
    /// stream would be told of no leader sooner than this one.
    func sendOnIfOverdue() {
        let limits = service.context.limits
        let waited = limits.requestTimeout - (deadline - service.requests.now)
        if call.movesOn, watchdog == nil, !waiting.isEmpty, waited >= limits.electionTimeout / 2 {
            end(.sentOn)
        }
    }

    /// `reason`: where the status does not tell.
    func end(_ status: GRPCStatus, because reason: EndReason? = nil) {
        service.keepAlives[call.id] = nil
        service.responder.finish(call, .leaseKeepAlive, status, because: reason)
    }

    private func answerWaiting() {
        var answered = 0
        while answered < waiting.count, forwarded.isEmpty {
            let request = waiting[answered]
            if request.round > confirmedRound, awaitsConfirmation() { break }
            if service.context.auth.isEnabled {
                // Until this member knows the token; the next tick looks again.
                if service.access.isTokenAhead(of: call) { break }
                if let refusal = service.access.refusalOfKeepingAlive(call, lease: request.lease) {
                    return end(refusal)
                }
            }
            guard let ttl = renew(request.lease) else { break }
            answered += 1
            answer(request, ttl: ttl)
        }
        waiting.removeFirst(answered)
        if !forwarded.isEmpty { forwardMore() }
        if isHalfClosed, waiting.isEmpty { end(.ok) } else { call.resumeInput() }
    }

    /// Joins the round that gathers now, if this member leads others.
    ///
    /// 1. A leader is paused; the others elect another, and the lease is revoked.
    /// 2. It goes on, and still takes itself for the leader.
    /// 3. Answered from memory, the holder of the lease would be told that it lasts for another TTL.
    private func awaitsConfirmation() -> Bool {
        // A follower forwards the renewal, and the leader confirms its own leadership.
        if service.context.engine.decidesAlone || !service.context.lessor.isPrimary { return false }
        if service.requests.isCertainToLead { return false }
        let round = service.requests.reads.number
        // A stream that is in an unanswered round waits for it, and then joins the next.
        if joinedRound <= confirmedRound {
            joinedRound = round
            service.requests.reads.gather(.renewals(self, round: round))
        }
        return true
    }

    /// This member led when the round was asked for, and has applied what was committed then.
    func confirmed(through round: UInt64) {
        confirmedRound = round
        if call.isOpen { answerWaiting() }
    }

    /// The leader changed, or nobody has answered: the next tick looks who leads now.
    func confirmationFailed() { joinedRound = confirmedRound }

    private func answer(_ request: Request, ttl: Int64) {
        resetProposed = nil
        deadline = service.requests.deadline
        service.answerRenewal(of: request.lease, ttl: ttl, revision: request.revision, to: self)
    }

    private func forward(_ lease: Int64) {
        let number = forwardedBefore + forwarded.count
        forwarded.append(nil)
        service.requests.askLeader(.keepAlive(lease: lease), .keepAlive(self, number: number))
    }

    /// Forwards the requests behind those that are forwarded. One that may be refused waits for its turn.
    private func forwardMore() {
        while forwarded.count < min(waiting.count, Self.forwardedMax) {
            let lease = waiting[forwarded.count].lease
            guard service.context.engine.status.leader != service.context.member else { return }
            if service.context.auth.isEnabled {
                guard !service.access.isTokenAhead(of: call),
                    service.access.refusalOfKeepingAlive(call, lease: lease) == nil
                else { return }
            }
            forward(lease)
        }
    }

    /// The leader's answer to the forwarded request with this number.
    func leaderAnswered(_ answer: LeaderAnswer, number: Int) {
        guard call.isOpen, number >= forwardedBefore else { return }
        forwarded[number - forwardedBefore] = answer
        while case let answer?? = forwarded.first {
            forwarded.removeFirst()
            forwardedBefore += 1
            switch answer {
            case .renewed(let ttl): self.answer(waiting.removeFirst(), ttl: ttl)
            case .failed(.leaseNotFound): self.answer(waiting.removeFirst(), ttl: 0)
            case .failed(.timedOut):
                return end(service.context.engine.status.leader == nil ? .noLeader : .requestTimedOut)
            case .failed(let failure): return end(GRPCStatus(leader: failure))
            case .timeToLive, .members, .proposed: fatalError("no answer to a renewal: \(answer)")
            }
        }
        answerWaiting()
    }

    /// The TTL to answer; nil when the answer has to wait.
    private func renew(_ lease: Int64) -> Int64? {
        switch service.renew(lease) {
        case .renewed(let ttl):
            service.responder.counters.leasesRenewed += 1
            return ttl
        case .notFound: return 0
        case .expired: return nil
        case .notPrimary:
            // Elected, and its first entry not applied yet: it will be primary in a moment.
            if service.context.engine.status.leader == service.context.member { return nil }
            forward(lease)
            return nil
        case .needsCheckpointReset:
            let now = service.requests.now
            if resetProposed.map({ now - $0 >= service.context.limits.electionTimeout }) ?? true {
                resetProposed = now
                service.proposeCheckpoints([(lease, 0)])
            }
            return nil
        }
    }
}

/// Watches the leader for a stream that came with `hasleader`: three election timeouts in a row without
/// one end the stream.
struct LeaderWatchdog {
    static let periodsMax = 3
    private var leaderSeen: MonotonicTime

    init(now: MonotonicTime) { leaderSeen = now }

    mutating func isLeaderless(
        _ status: EngineStatus, at now: MonotonicTime, _ limits: ServicesLimits
    ) -> Bool {
        if status.leader != nil { leaderSeen = now }
        return now - leaderSeen >= limits.electionTimeout * Self.periodsMax
    }
}
