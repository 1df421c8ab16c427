import EtcdAPI
import HTTP
import Net
import Telemetry

/// A part of the time from the headers of a call to the last byte of its answer.
package struct CallStage: Equatable, Sendable {
    /// Spelled as the log and the traces name them; docs/operating/troubleshooting.md says what they mean.
    package enum Name: String, Sendable {
        case queue, commit, apply
        case readPoint = "read-point"
        case read, work, send
    }

    package var name: Name
    package var began: MonotonicTime
    package var ended: MonotonicTime

    package var time: Duration { ended - began }
}

/// What is known of the calls that are being answered at this moment; 0 is unknown.
struct AnswerTimes {
    /// Their entries were committed, or their read point was reached.
    var ready = MonotonicTime(nanoseconds: 0)
    /// Their entries were applied.
    var applied = MonotonicTime(nanoseconds: 0)
}

/// A call that is over, for whoever keeps traces.
package struct EndedCallReport {
    package let call: GRPCCall
    package let method: Method
    package let stages: [CallStage]
}

extension CallStage {
    /// The stages of a call in their order, without a gap. `sent`: when its answer was written or given up;
    /// nil: it is not yet.
    static func all(of call: GRPCCall, _ method: Method, sent: MonotonicTime?) -> [CallStage] {
        let times = call.times
        var stages: [CallStage] = []
        var last = call.began
        func add(_ name: Name, until end: MonotonicTime) {
            let end = max(last, min(end, sent ?? times.finished))
            stages.append(CallStage(name: name, began: last, ended: end))
            last = end
        }
        let isReady = times.ready.nanoseconds > 0
        add(.queue, until: times.taken)
        switch times.waiting {
        case .commit:
            add(.commit, until: isReady ? times.ready : times.finished)
            if isReady { add(.apply, until: times.applied) }
        case .readPoint:
            add(.readPoint, until: isReady ? times.ready : times.finished)
            if isReady { add(.read, until: times.finished) }
        case .none: add(method == .range || method == .txn ? .read : .work, until: times.finished)
        }
        if let sent { add(.send, until: sent) }
        return stages
    }
}

extension Responder {
    /// Keeps the times of a call that has just ended. What follows from them is computed when its answer is
    /// sent, for slow calls and for traces.
    func noteTimes(_ call: GRPCCall, _ method: Method) {
        call.times.ready = answering.ready
        call.times.applied = answering.applied
        call.times.finished = lastCall.ended
        call.times.code = lastCall.code
        guard context.trace != nil || isSlow(method, lastCall.time) else { return }
        if call.isInner { sent(call) } else { call.tellsSent = true }
    }

    private func isSlow(_ method: Method, _ time: Duration) -> Bool {
        guard let log = context.log else { return false }
        return time > log.thresholds.request && method.isAnsweredSoon
    }

    /// Reports a slow or traced call whose answer has been sent.
    func sent(_ call: GRPCCall) {
        guard let method = call.route.flatMap(Method.init(rawValue:)) else { return }
        let now = context.clock()
        let isSlow = isSlow(method, now - call.began)
        guard isSlow || context.trace != nil else { return }
        let stages = CallStage.all(of: call, method, sent: now)
        if isSlow { context.log?.reportSlow(call, method, stages) }
        context.trace?(EndedCallReport(call: call, method: method, stages: stages))
    }
}
