import EtcdAPI
import FoundationEssentials
import HTTP
import MVCC
import Scheduling
import Store
import SwiftProtobuf
import Wire

/// The Lock and Election services of one event loop. Each of their calls is an `InnerCall`.
final class ConcurrencyService {
    let context: ServicesContext
    let responder: Responder
    let requests: EngineRequests
    let access: Access
    let kv: KVService
    let watches: WatchService
    let leases: LeaseService
    /// The calls that are under way, by their ids.
    var open: [UInt64: any InnerCall] = [:]
    /// The queues in which calls are under way, by their names.
    var queues: [Data: KnownQueue] = [:]

    init(
        _ context: ServicesContext, _ responder: Responder, _ requests: EngineRequests, _ access: Access,
        _ kv: KVService, _ watches: WatchService, _ leases: LeaseService
    ) {
        self.context = context
        self.responder = responder
        self.requests = requests
        self.access = access
        self.kv = kv
        self.watches = watches
        self.leases = leases
        watches.reviewInnerCalls = { [unowned self] in reviewAccess() }
    }

    /// Takes a call among the open ones, and notes its user.
    func begin(_ lasting: any LastingCall) {
        lasting.call.handler = lasting
        open[lasting.call.id] = lasting
        if context.auth.isEnabled { lasting.holder = try? access.holder(of: lasting.call) }
    }

    private func reviewAccess() {
        for id in open.keys.sorted() {
            guard let lasting = open[id] as? any LastingCall else { continue }
            do throws(StoreError) {
                let holder =
                    if let known = lasting.holder { known } else { try access.holder(of: lasting.call) }
                lasting.holder = holder
                try lasting.check(try context.auth.permissions(ofHolder: holder))
            } catch { lasting.failed(GRPCStatus(error)) }
        }
    }

    func dispatch(_ call: GRPCCall, _ method: Method, _ bytes: borrowing RawSpan) {
        do { try start(call, method, bytes.copied()) } catch {
            responder.finish(call, method, .malformedRequest)
        }
    }

    private func start(_ call: GRPCCall, _ method: Method, _ bytes: [UInt8]) throws {
        func single(_ step: SingleStepCall.Step) {
            SingleStepCall(self, call, method, step, size: bytes.count).start()
        }
        switch method {
        case .lock:
            let lock = try LockRequest(serializedBytes: bytes)
            QueueCall(self, call, method, .with { ($0.name, $0.lease) = (lock.name, lock.lease) }).start()
        case .campaign: QueueCall(self, call, method, try CampaignRequest(serializedBytes: bytes)).start()
        case .observe: ObserveStream(self, call, name: try LeaderRequest(serializedBytes: bytes).name).start()
        case .leader: single(.leader(name: try LeaderRequest(serializedBytes: bytes).name))
        case .unlock: single(.unlock(key: try UnlockRequest(serializedBytes: bytes).key))
        case .proclaim:
            let request = try ProclaimRequest(serializedBytes: bytes)
            single(.change(request.hasLeader ? request.leader : nil, to: request.value))
        case .resign:
            let request = try ResignRequest(serializedBytes: bytes)
            single(.change(request.hasLeader ? request.leader : nil, to: nil))
        default: fatalError("\(method) is no call of Lock or Election.")
        }
    }

    func endAll(_ status: GRPCStatus) {
        for call in open.values { call.end(status) }
        open.removeAll()
    }

    /// Calls `found` with the first pair that `read` gives, and the revision of its state.
    func findPair(
        _ query: RangeQuery, for step: any QueueStep, _ call: GRPCCall, _ method: Method,
        found: @escaping (_ pair: KeyValue?, _ revision: Int64) -> Void
    ) {
        read(query, for: step, call, method) { found($0.kvs.first, $0.header.revision) }
    }

    /// Calls `done` with the response to a Range on the newest state. It may do so in a later pass, if the
    /// call is still open then. `step` fails if the call may not read the range.
    func read(
        _ query: RangeQuery, for step: any QueueStep, _ call: GRPCCall, _ method: Method,
        done: @escaping (RangeResponse) -> Void
    ) {
        let limits = context.limits.serving
        let room = query.keysOnly ? limits.writeAnswerBytes : limits.wholeAnswerBytes
        requests.reserveAnswer(for: call, method, bytes: room, holding: query.keyBytes, refused: step.failed)
        { [self] in
            do throws(ReadError) {
                // The state is chosen first, so that the permissions are no older than it.
                let reader = try AnswerReader(query, readContext(for: call), header: kv.header)
                if context.auth.isEnabled,
                    let refusal = access.refusalOfReading(
                        call, holder: step.holder, query.key, query.rangeEnd)
                {
                    return step.failed(refusal)
                }
                collect(reader, for: step, call, done: done)
            } catch {
                fail(step, error)
            }
        }
    }

    func readContext(for call: GRPCCall) -> ReadContext {
        kv.readContext(for: call, admitted: context.limits.serving.writeAnswerBytes)
    }

    /// Calls `done` with the answer, at once or after turns, and ends the reservation that the call has for
    /// it.
    func collect<Response: SwiftProtobuf.Message>(
        _ reader: AnswerReader, for step: any QueueStep, _ call: GRPCCall, done: @escaping (Response) -> Void
    ) {
        let request = ReadTask.Request.lookup { [self] result in
            call.reserveAnswer(bytes: 0)
            switch result.map({ try? Response(serializedBytes: $0) }) {
            case .success(let response?): done(response)
            case .success(nil): step.failed(.readFailed)
            case .failure(let error): fail(step, error)
            }
        }
        ReadTask(kv, call, request, reader, holding: 0).start()
    }

    func fail(_ step: any QueueStep, _ error: ReadError) {
        if case .failed(let failure) = error, !failure.isShortage {
            responder.noteFailedRead(failure, for: .lock)
        }
        step.failed(.readFailed)
    }
}
