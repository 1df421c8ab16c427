import EtcdAPI
import HTTP
import MVCC
import Store
import Wire

/// The Lock and Election services of one event loop. Each of their calls is an `InnerCall`.
final class ConcurrencyService {
    let context: ServicesContext
    let responder: Responder
    let requests: EngineRequests
    let access: Access
    let reader: KeyspaceReader
    let watches: WatchService
    let leases: LeaseService
    /// The calls that are under way, by their ids.
    var open: [UInt64: any InnerCall] = [:]

    init(
        _ context: ServicesContext, _ responder: Responder, _ requests: EngineRequests, _ access: Access,
        _ reader: KeyspaceReader, _ watches: WatchService, _ leases: LeaseService
    ) {
        self.context = context
        self.responder = responder
        self.requests = requests
        self.access = access
        self.reader = reader
        self.watches = watches
        self.leases = leases
    }

    func dispatch(_ call: GRPCCall, _ method: Method, _ bytes: borrowing RawSpan) {
        guard let request = try? Fields(decoding: bytes) else {
            return responder.finish(call, method, .malformedRequest)
        }
        switch method {
        case .lock, .campaign: QueueCall(self, call, method, request).start()
        case .observe: ObserveStream(self, call, name: request.bytes(1)).start()
        default: SingleStepCall(self, call, method, request).start()
        }
    }

    func endAll(_ status: GRPCStatus) {
        for call in open.values { call.end(status) }
        open.removeAll()
    }

    /// The oldest or newest pair of a range, at the newest revision this member has, if `call` may read it.
    func findPair(
        _ query: RangeQuery, for call: GRPCCall
    ) throws(GRPCStatus) -> (revision: Int64, pair: FoundPair?) {
        if context.auth.isEnabled, let refusal = access.refusalOfReading(call, query.key, query.rangeEnd) {
            throw refusal
        }
        do throws(ReadError) {
            let answer = try RangeAnswer.select(query, from: reader)
            defer { answer.release() }
            guard answer.length > 0 else { return (answer.revision, nil) }
            do throws(MVCCError) {
                return (answer.revision, FoundPair(try answer.withRecord(0) { $0.copied() }))
            } catch { throw .failed(error) }
        } catch {
            if case .failed(let failure) = error, !failure.isShortage {
                responder.noteFailedRead(failure, for: .lock)
            }
            throw .readFailed
        }
    }
}
