import Backend
import EtcdAPI
import HTTP
import MVCC
import Net
import Store
import Wire

/// Reads of the key space: Range and read-only Txns, evaluated on this loop.
extension KVService {
    /// The units (`ReadWork`) that all reads of a pass may take at once. When they are spent, each read still
    /// gets `immediateWorkMin`, so that small ones never wait for turns.
    static let immediateWorkMax = 2 * ReadWork.portion
    private static let immediateWorkMin = ReadWork.portion / 8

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
        if let read = answer(call, query) {
            turns.add(LongReadCall(self, call, .range(query, since: began), read))
        } else {
            countRange(since: began)
        }
    }

    /// Counts the time of the Range that has just ended.
    func countRange(since began: MonotonicTime) {
        responder.counters.durations.ranged(
            isSuccess: responder.lastCall.code == .ok,
            nanoseconds: max(0, responder.lastCall.ended.nanoseconds - began.nanoseconds))
    }

    /// Ends the call, or returns the read that it needs turns for.
    private func answer(_ call: GRPCCall, _ query: RangeQuery) -> LongRead? {
        let authRevision = context.auth.isEnabled ? context.auth.revision : nil
        if authRevision != nil, let refusal = access.refusalOfReading(call, query.key, query.rangeEnd) {
            responder.finish(call, .range, refusal)
            return nil
        }
        responder.counters.ranges += 1
        do throws(ReadError) {
            var allowance = takeAllowance()
            let answer = try allowance.answer(query, from: reader)
            immediateWork = allowance.work
            guard let answer else {
                let read = try LongRead(query, in: context.keyspace, room: context.sortRoom)
                try checkPermissions(of: authRevision)
                return read
            }
            try checkPermissions(of: authRevision)
            do throws(MVCCError) { try respond(call, answer) } catch { throw .failed(error) }
            noteRead(call, query, pairs: answer.length)
        } catch {
            responder.finish(call, .range, error)
        }
        return nil
    }

    func takeAllowance() -> ReadAllowance {
        ReadAllowance(work: max(immediateWork, Self.immediateWorkMin))
    }

    /// Refuses a read whose state is chosen, if the permissions have changed since they were checked.
    private func checkPermissions(of authRevision: UInt64?) throws(ReadError) {
        if let authRevision, access.isStale(authRevision) { throw .refused(.authOldRevision) }
    }

    func noteRead(_ call: GRPCCall, _ query: RangeQuery, pairs: Int) {
        responder.noteRead(
            call, .range, "read-only range ", RequestText.text(of: query), "range_response_count:\(pairs)")
    }

    private func respond(_ call: GRPCCall, _ answer: RangeAnswer) throws(MVCCError) {
        let size = try answer.bodySize()
        let isCopied = size <= ReadWork.copiedBytesMax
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
        responder.respond(call, .range, from: RangeMessage(try RangeBody(answer, header: message), of: self))
    }

    /// Gives long reads their turns. Returns true if some want more.
    func endOfPass() -> Bool {
        immediateWork = Self.immediateWorkMax
        if !pulled.isEmpty { parkPulled() }
        if turns.isEmpty { return false }
        turns.run()
        return !turns.isEmpty
    }

    /// Releases the resources of unfinished large answers at the end of a pass, because their clients may be
    /// slow. Until a client goes on, its answer holds no reader slot and no page of the database, only the
    /// list of what is left.
    private func parkPulled() {
        for message in pulled { message.park() }
        pulled.removeAll(keepingCapacity: true)
    }

    func evaluate(_ call: GRPCCall, _ transaction: ReadOnlyTransaction) {
        let authRevision = context.auth.isEnabled ? context.auth.revision : nil
        guard case .decoded(let decoded) = transaction.form else {
            guard authRevision != nil else { return beginLongRead(call, transaction, nil) }
            let check = access.checkOfReading(call)
            return longRequests.add(for: call, .txn, holding: transaction.request.count) {
                let request = transaction.request
                // The span does not outlive `request`.
                return (try? unsafe Transaction(decoding: request.span.bytes)).flatMap(check)
            } then: { [unowned self] refusal in
                if let refusal { return responder.finish(call, .txn, refusal) }
                beginLongRead(call, transaction, authRevision)
            }
        }
        if authRevision != nil, let refusal = access.checkOfReading(call)(decoded) {
            return responder.finish(call, .txn, refusal)
        }
        do throws(ReadError) {
            var allowance = takeAllowance()
            let answer = try decoded.read(from: reader, within: &allowance)
            immediateWork = allowance.work
            guard let answer else { return beginLongRead(call, transaction, authRevision) }
            try checkPermissions(of: authRevision)
            respondTxn(call, revision: answer.revision, response: answer.response)
            noteRead(call, transaction, ranges: answer.ranges, size: answer.response.count)
        } catch {
            responder.finish(call, .txn, error)
        }
    }

    private func beginLongRead(_ call: GRPCCall, _ transaction: ReadOnlyTransaction, _ authRevision: UInt64?)
    {
        let read = LongRead(transaction, in: context.keyspace, room: context.sortRoom)
        do { try checkPermissions(of: authRevision) } catch { return responder.finish(call, .txn, error) }
        turns.add(LongReadCall(self, call, .readOnly(transaction), read))
    }

    /// Counts a read-only Txn that was answered just now.
    func noteRead(_ call: GRPCCall, _ transaction: ReadOnlyTransaction, ranges: Int, size: Int) {
        responder.counters.ranges += UInt64(ranges)
        if ranges > 1 { responder.counters.readTxns += 1 }
        responder.noteRead(call, .txn, "read-only txn ", transaction.text, "size:\(size)")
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
