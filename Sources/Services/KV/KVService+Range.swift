import Backend
import EtcdAPI
import HTTP
import MVCC
import Net
import Store
import Wire

/// Reads of the key space: Range and read-only Txns, evaluated on this loop.
extension KVService {
    /// Answers up to this size are copied at once. Larger ones are read from the database while the client
    /// takes them, so that they need no memory.
    static let copiedBytesMax = 64 * 1024
    func range(_ call: GRPCCall, _ bytes: borrowing RawSpan) {
        let query: RangeQuery
        do { query = try RangeQuery(decoding: bytes) } catch {
            return responder.finish(call, .range, .malformedRequest)
        }
        if !query.serializable, context.membership.localRole == .learner {
            return responder.finish(call, .range, .notSupportedForLearner)
        }
        do { try query.validate() } catch { return responder.finish(call, .range, GRPCStatus(error)) }
        if query.serializable {
            evaluate(call, query, since: call.times.taken)
        } else if context.engine.decidesAlone {
            evaluateWithoutRound(call, query)
        } else {
            requests.reads.gather(.range(call, query))
        }
    }

    /// Answers a linearizable Range on a sole voter, which is always at its read point.
    private func evaluateWithoutRound(_ call: GRPCCall, _ query: RangeQuery) {
        responder.refreshTerm()
        call.times.waiting = .readPoint
        responder.answering.ready = call.times.taken
        evaluate(call, query, since: call.times.taken)
        responder.answering = AnswerTimes()
    }

    /// Answers the query, and counts the time since `began`, when this loop had finished its earlier work.
    func evaluate(_ call: GRPCCall, _ query: RangeQuery, since began: MonotonicTime) {
        answer(call, query)
        responder.counters.durations.ranged(
            isSuccess: responder.lastCall.code == .ok,
            nanoseconds: max(0, responder.lastCall.ended.nanoseconds - began.nanoseconds))
    }

    private func answer(_ call: GRPCCall, _ query: RangeQuery) {
        let authRevision = context.auth.isEnabled ? context.auth.revision : nil
        if authRevision != nil, let refusal = access.refusalOfReading(call, query.key, query.rangeEnd) {
            return responder.finish(call, .range, refusal)
        }
        responder.counters.ranges += 1
        let answer: RangeAnswer
        do throws(ReadError) { answer = try RangeAnswer.select(query, from: reader) } catch {
            return responder.finish(call, .range, error)
        }
        if let authRevision, access.isStale(authRevision) {
            answer.release()
            return responder.finish(call, .range, GRPCStatus(.authOldRevision))
        }
        do throws(MVCCError) {
            try respond(call, answer)
            responder.noteRead(
                call, .range, "read-only range ", RequestText.text(of: query),
                "range_response_count:\(answer.length)")
        } catch {
            answer.release()
            responder.finish(call, .range, ReadError.failed(error))
        }
    }

    private func respond(_ call: GRPCCall, _ answer: RangeAnswer) throws(MVCCError) {
        let size = try answer.bodySize()
        let isCopied = size <= Self.copiedBytesMax
        var message = responder.responses.begin(revision: answer.revision, reserving: isCopied ? size : 0)
        if isCopied {
            try answer.append(to: &message)
            answer.release()
            return responder.respond(call, .range, message)
        }
        guard size <= Responder.messageBytesMax else {
            answer.release()
            return responder.finish(call, .range, .answerTooLarge(size))
        }
        let body = RangeMessage(try RangeBody(answer, header: message), of: self)
        responder.counters.sent[Method.range.rawValue] += 1
        responder.counters.sentBytes += UInt64(body.size)
        call.send(body)
        responder.finish(call, .range, .ok)
    }

    /// Releases the resources of unfinished large answers at the end of a pass, because their clients may be
    /// slow. Until a client goes on, its answer holds no reader slot and no page of the database, only the
    /// list of what is left.
    func parkPulled() {
        for message in pulled { message.park() }
        pulled.removeAll(keepingCapacity: true)
    }

    func evaluate(_ call: GRPCCall, _ transaction: Transaction) {
        let authRevision = context.auth.isEnabled ? context.auth.revision : nil
        if authRevision != nil, let refusal = access.refusalOfReading(call, transaction) {
            return responder.finish(call, .txn, refusal)
        }
        do {
            let answer = try transaction.read(from: reader)
            if let authRevision, access.isStale(authRevision) {
                return responder.finish(call, .txn, GRPCStatus(.authOldRevision))
            }
            responder.counters.ranges += UInt64(answer.ranges)
            if answer.ranges > 1 { responder.counters.readTxns += 1 }
            respondTxn(call, revision: answer.revision, response: answer.response)
            responder.noteRead(
                call, .txn, "read-only txn ", RequestText.text(ofReading: transaction),
                "size:\(answer.response.count)")
        } catch {
            responder.finish(call, .txn, error)
        }
    }
}

/// A RangeResponse that is sent in pieces. It holds a view of the database within a pass only.
final class RangeMessage: MessageSource {
    /// Nil when the message is sent. It stays in `KVService.pulled` until the next pass ends, and must not
    /// keep its list of matches while that pass makes the list for the client's next Range.
    private var body: RangeBody?
    private let service: KVService
    /// True while this is in `KVService.pulled`.
    private var isPulled = false
    let size: Int

    init(_ body: RangeBody, of service: KVService) {
        self.body = body
        self.service = service
        size = body.size
        notePulled()
    }

    private func notePulled() {
        if isPulled { return }
        isPulled = true
        service.pulled.append(self)
    }

    func park() {
        isPulled = false
        body?.park()
    }

    /// Returns 0 when the database fails, or when the client was so slow that the rest of the answer is
    /// compacted. The stream is then reset, because the size of the message was already sent.
    func fill(_ buffer: UnsafeMutableRawBufferPointer) -> Int {
        notePulled()
        do throws(MVCCError) { return unsafe try body?.fill(buffer) ?? 0 } catch {
            if StoreError(error) == nil { service.responder.noteFailedRead(error, for: .range) }
            return 0
        }
    }

    func released() { body.take()?.release() }
}

extension GRPCStatus {
    /// The status for a failed read: the revision is compacted or in the future, or the database has failed.
    init(_ error: ReadError) {
        switch error {
        case .refused(let refusal): self.init(refusal)
        case .failed(.backend(let shortage)) where shortage.isShortage: self = .tooManyRequests
        case .failed(let failure): self.init(.unknown, "\(failure)")
        }
    }

    static func answerTooLarge(_ size: Int) -> GRPCStatus {
        GRPCStatus(
            .resourceExhausted,
            "grpc: trying to send message larger than max (\(size) vs. \(Responder.messageBytesMax))")
    }
}
