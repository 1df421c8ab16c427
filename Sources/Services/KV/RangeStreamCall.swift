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
            let range = try RangePortions(query, in: context.keyspace, room: context.sortRoom)
            RangeStreamCall(self, call, range).start()
        } catch {
            responder.finish(call, .rangeStream, error)
        }
    }
}

/// KV.RangeStream (3.7): the answer of a Range in chunks, all of one pinned revision.
///
/// Chunks begin with 10 pairs and double while they stay below half of --max-request-bytes; one above
/// twice that halves the next. Header, `more` and `count` are in the last chunk only, so that all
/// chunks merged are what Range would have answered. While memory is short, each portion is a chunk.
final class RangeStreamCall: GRPCHandler, ReadTask {
    private static let firstChunk = 10
    /// A chunk ends early at this size, for example where large values follow many small ones.
    private static let chunkBytesMax = 16 << 20
    private static let queuedBytesMax = 256 * 1024
    /// About the size of a portion. An open stream always has that much reserved, so that it can go on.
    private static let reservedBytesMin = 1 << 20

    private let call: GRPCCall
    private let service: KVService
    private let pin: ReadPin
    private let range: RangePortions
    /// The pairs of a portion that are in no chunk yet begin at `position`.
    private var portion: RangeAnswer?
    private var position = 0
    /// The pairs of the next chunk so far, their number, and the number at which it is full.
    private var pairs: [UInt8] = []
    private var pairCount = 0
    private var chunk = RangeStreamCall.firstChunk
    /// True while it has no turns because of its client.
    private var isWaiting = false

    init(_ service: KVService, _ call: GRPCCall, _ range: RangePortions) {
        self.service = service
        self.call = call
        self.range = range
        pin = range.pin
    }

    var connection: UInt64 { call.connectionNumber }
    var account: ClientAccount? { call.account }

    func start() {
        call.handler = self
        call.reserveAnswer(bytes: Self.reservedBytesMin)
        service.turns.add(self)
    }

    func message(_ call: GRPCCall, _ bytes: borrowing RawSpan) {}

    func drained(_ call: GRPCCall) {
        guard isWaiting else { return }
        isWaiting = false
        pin.setWaiting(false)
        service.turns.add(self)
    }

    func cancelled(_ call: GRPCCall) {
        pin.release()
        service.responder.cancelled(call, .rangeStream)
    }

    func end(_ status: GRPCStatus) {
        pin.release()
        service.responder.finish(call, .rangeStream, status)
    }

    func advance(_ work: inout Int) -> Bool {
        guard call.isOpen else { return false }
        do throws(MVCCError) { try read(&work) } catch {
            pin.release()
            service.responder.finish(call, .rangeStream, ReadError(error))
        }
        if call.isOpen, !pairs.isEmpty, account?.isBehindInReading == true { sendChunk() }
        // A connection counts the queues of its streams, and the gateway does not.
        call.reserveAnswer(bytes: Self.reservedBytesMin + pairs.count + (call.isInner ? call.queuedBytes : 0))
        guard call.isOpen, call.queuedBytes >= Self.queuedBytesMax else { return call.isOpen }
        isWaiting = true
        pin.setWaiting(true)
        return false
    }

    private func read(_ work: inout Int) throws(MVCCError) {
        if portion == nil { (portion, position) = (try range.next(&work), 0) }
        if let portion {
            defer { portion.park() }
            while position < portion.length {
                if pairCount == chunk || pairs.count >= Self.chunkBytesMax { return sendChunk() }
                try portion.appendPair(at: position, to: &pairs)
                (position, pairCount) = (position + 1, pairCount + 1)
            }
        }
        portion = nil
        guard range.isDone else { return }
        pairs = service.responder.responses.begin(revision: pin.currentRevision) + pairs + range.tail
        sendChunk()
        end(.ok)
    }

    private func sendChunk() {
        var message: [UInt8] = []
        message.reserveCapacity(pairs.count + 8)
        message.appendField(RangeStreamResponse.Field.rangeResponse, always: pairs)
        let limit = service.context.limits.requestBytesMax
        if pairs.count < limit / 2, pairCount == chunk {
            chunk *= 2
        } else if pairs.count > 2 * limit {
            chunk = max(1, chunk / 2)
        }
        (pairs, pairCount) = ([], 0)
        service.responder.send(call, .rangeStream, message)
    }
}
