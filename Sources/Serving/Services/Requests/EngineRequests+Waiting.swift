import EtcdAPI
import HTTP
import Invariants
import Net
import Scheduling

/// The rest of a call that waits for a resource.
final class WaitingCall: ScheduledTask {
    private let call: GRPCCall
    private var request: Reservation?
    private let wouldStayUnread: () -> Bool
    private let isOverdue: () -> Bool
    private let refused: (GRPCStatus) -> Void
    private let proceed: (inout Turn) -> Void

    /// `request` is the memory that the closures hold. `refused` is also called when the call has ended.
    init(
        _ call: GRPCCall, holding request: consuming Reservation? = nil,
        staysUnread: @escaping () -> Bool = { false },
        isOverdue: @escaping () -> Bool = { false }, refused: @escaping (GRPCStatus) -> Void = { _ in },
        proceed: @escaping (inout Turn) -> Void
    ) {
        self.call = call
        self.request = request
        wouldStayUnread = staysUnread
        self.isOverdue = isOverdue
        self.refused = refused
        self.proceed = proceed
    }

    var staysUnread: Bool { wouldStayUnread() }
    var isAbandoned: Bool { !call.isOpen || isOverdue() }

    func resume(_ turn: inout Turn) -> Bool {
        request = nil
        proceed(&turn)
        return false
    }

    func drop(isStopping: Bool) { refused(isStopping ? .serverStopped : .tooManyRequests) }
}

/// The call for which a background thread works, and what it holds meanwhile.
final class RunningJob {
    let id: UInt64
    let call: GRPCCall
    let refused: (GRPCStatus) -> Void
    private let place: Reservation?
    private let request: Reservation

    fileprivate init(
        _ id: UInt64, _ call: GRPCCall, _ turn: inout Turn, bytes: Int,
        refused: @escaping (GRPCStatus) -> Void
    ) {
        self.id = id
        self.call = call
        self.refused = refused
        place = turn.grant.take()
        request = call.reserveRequest(bytes: bytes)
    }
}

/// Lets calls wait in the `Scheduler`. A call that cannot wait is finished, or `refused` has to end it.
extension EngineRequests {
    /// Calls `then` when the call is admitted to make an answer of `bytes`. It waits for as long as its
    /// client goes on reading. `size` is the number of bytes that `then` holds.
    func awaitRoom(
        for call: GRPCCall, _ method: Method, bytes: Int, of resource: Resource = .answers, holding size: Int,
        staysUnread: @escaping () -> Bool = { false }, refused: ((GRPCStatus) -> Void)? = nil,
        then: @escaping () -> Void
    ) {
        let refused = refusal(of: call, method, refused)
        guard call.share.client.held[.waitingRequests] < scheduler.limits.waitingBytesMax else {
            return refused(.tooManyRequests)
        }
        call.reserveAnswer(bytes: 0)
        let task = WaitingCall(
            call,
            holding: call.reserveWaiting(bytes: size), staysUnread: staysUnread,
            isOverdue: { [self, deadline] in call.account?.hasStoppedReading() == true && now >= deadline },
            refused: refused,
            proceed: { [responder] turn in
                // The answer, or the call's own reservation, takes its place.
                turn.grant = nil
                let before = call.share.held[.answers]
                then()
                turn.cost += min(bytes, max(0, call.share.held[.answers] - before))
                responder.answering = AnswerTimes()
            })
        call.schedule(task, needing: bytes, of: resource)
    }

    /// Reserves `bytes` for the answer, at once or as `awaitRoom` does, and then calls `then`.
    func reserveAnswer(
        for call: GRPCCall, _ method: Method, bytes: Int, of resource: Resource = .answers,
        holding size: Int = 0, staysUnread: @escaping () -> Bool = { false },
        refused: ((GRPCStatus) -> Void)? = nil, then: @escaping () -> Void
    ) {
        func proceed() {
            call.reserveAnswer(bytes: bytes, of: resource)
            then()
        }
        if call.share.admits(bytes, of: resource) { return proceed() }
        awaitRoom(
            for: call, method, bytes: bytes, of: resource, holding: size, staysUnread: staysUnread,
            refused: refused, then: proceed)
    }

    /// Has a background thread do `work`, and calls `then` with its value on this one, unless the call has
    /// ended. `size` is the number of bytes that the closures hold. Work that `makesAnswer` also waits for
    /// room for that.
    func offload<Value: Sendable>(
        for call: GRPCCall, _ method: Method, holding size: Int, makesAnswer: Bool = false,
        refused: ((GRPCStatus) -> Void)? = nil, _ work: @escaping @Sendable () -> Value,
        then: @escaping (Value) -> Void
    ) {
        let (refused, limits) = (refusal(of: call, method, refused), scheduler.limits)
        if makesAnswer { call.reserveAnswer(bytes: 0) }
        let start = { [self] (turn: inout Turn) in
            invariant(runningJob == nil, "An event loop has started a second background job.")
            let id = drawID()
            runningJob = RunningJob(id, call, &turn, bytes: size, refused: refused)
            if makesAnswer { call.reserveAnswer(bytes: limits.wholeAnswerBytes) }
            jobs.start(id, in: call.share.lane, work) { [self] value in
                runningJob = nil
                responder.refreshTerm()
                if call.isOpen, let value { then(value) } else { refused(.tooManyRequests) }
            }
        }
        let request = makesAnswer ? call.reserveWaiting(bytes: size) : call.reserveRequest(bytes: size)
        call.schedule(
            WaitingCall(call, holding: consume request, refused: refused, proceed: start),
            needing: makesAnswer ? limits.wholeAnswerBytes : 0, of: .worker)
    }

    private func refusal(of call: GRPCCall, _ method: Method, _ own: ((GRPCStatus) -> Void)?)
        -> (GRPCStatus) -> Void
    {
        { [responder] status in
            if call.isOpen { own?(status) ?? responder.finish(call, method, status) }
        }
    }
}
