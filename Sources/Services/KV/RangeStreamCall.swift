import EtcdAPI
import HTTP
import MVCC
import Store
import Wire

extension KVService {
    func rangeStream(_ call: GRPCCall, _ bytes: borrowing RawSpan) {
        guard let query = try? RangeQuery(decoding: bytes) else {
            return responder.finish(call, .rangeStream, .malformedRequest)
        }
        do { try query.validate() } catch { return responder.finish(call, .rangeStream, GRPCStatus(error)) }
        let isByKey = query.sortTarget == .key && query.sortOrder != .descend
        if !isByKey && query.sortOrder != RangeQuery.SortOrder.none {
            return responder.finish(call, .rangeStream, .streamSortUnsupported)
        }
        if query.isFiltered { return responder.finish(call, .rangeStream, .streamFiltersUnsupported) }
        if query.serializable {
            startStreaming(call, query)
        } else {
            requests.reads.gather(.rangeStream(call, query))
        }
    }

    func startStreaming(_ call: GRPCCall, _ query: RangeQuery) {
        if context.auth.isEnabled, let refusal = access.refusalOfReading(call, query.key, query.rangeEnd) {
            return responder.finish(call, .rangeStream, refusal)
        }
        responder.counters.ranges += 1
        do {
            RangeStreamCall(self, call, try RangeAnswer.select(query, from: reader)).start()
        } catch {
            responder.finish(call, .rangeStream, error)
        }
    }
}

/// KV.RangeStream (3.7): the answer of a Range in chunks, all of one pinned snapshot.
///
/// Chunks begin with 10 pairs and double while they stay below half of --max-request-bytes; one above
/// twice that halves the next. Header, `more` and `count` are in the last chunk only, so that all
/// chunks merged are what Range would have answered.
final class RangeStreamCall: GRPCHandler {
    private static let firstChunk = 10
    private static let queuedBytesMax = 256 * 1024

    private let service: KVService
    private let call: GRPCCall
    private let answer: RangeAnswer
    private var position = 0
    private var chunk = RangeStreamCall.firstChunk
    private var isOver = false

    init(_ service: KVService, _ call: GRPCCall, _ answer: RangeAnswer) {
        self.service = service
        self.call = call
        self.answer = answer
    }

    func start() {
        call.handler = self
        fill()
    }

    func message(_ call: GRPCCall, _ bytes: borrowing RawSpan) {}
    func drained(_ call: GRPCCall) { fill() }

    func cancelled(_ call: GRPCCall) {
        isOver = true
        answer.release()
        service.responder.cancelled(call, .rangeStream)
    }

    private func fill() {
        do throws(MVCCError) {
            while !isOver, call.queuedBytes < Self.queuedBytesMax { try sendChunk() }
            // Until the client has taken most of it: that may be long.
            if !isOver { answer.park() }
        } catch {
            isOver = true
            answer.release()
            service.responder.finish(call, .rangeStream, ReadError(error))
        }
    }

    private func sendChunk() throws(MVCCError) {
        let end = min(position + chunk, answer.length)
        let isLast = end == answer.length
        var response = isLast ? service.responder.responses.begin(revision: answer.revision) : []
        while position < end {
            try answer.appendPair(at: position, to: &response)
            position += 1
        }
        if isLast { answer.appendTail(to: &response) }
        var message: [UInt8] = []
        message.reserveCapacity(response.count + 8)
        message.appendField(RangeStreamResponse.Field.rangeResponse, always: response)
        let limit = service.context.limits.requestBytesMax
        if response.count < limit / 2 {
            chunk *= 2
        } else if response.count > 2 * limit {
            chunk = max(1, chunk / 2)
        }
        service.responder.send(call, .rangeStream, message)
        guard isLast else { return }
        isOver = true
        answer.release()
        service.responder.finish(call, .rangeStream, .ok)
    }
}
