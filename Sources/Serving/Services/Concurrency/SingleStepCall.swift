import EtcdAPI
import FoundationEssentials
import HTTP
import MVCC
import Scheduling
import Store
import SwiftProtobuf

/// Lock.Unlock and Election.Proclaim, Resign and Leader: one proposal or one read each (a Proclaim
/// without a lease is granted one first, as etcd's inner session does).
final class SingleStepCall: InnerCall {
    enum Step {
        case leader(name: Data)
        case unlock(key: Data)
        /// Proclaims a value, or resigns without one. The request may lack the leader.
        case change(LeaderKey?, to: Data?)
    }

    private let service: ConcurrencyService
    private let call: GRPCCall
    private let method: Method
    private let step: Step
    private var isOver = false
    /// Counts `step` while it waits for the WAL or a ReadIndex, even if the call has ended.
    private var memory: Reservation?

    init(_ service: ConcurrencyService, _ call: GRPCCall, _ method: Method, _ step: Step, size: Int) {
        memory = call.reserveRequest(bytes: size)
        self.service = service
        self.call = call
        self.method = method
        self.step = step
    }

    func start() {
        call.handler = self
        service.open[call.id] = self
        switch step {
        case .leader: service.requests.reads.gather(.step(self))
        case .unlock(let key):
            // An empty key is refused as any DeleteRange without one is.
            if key.isEmpty { return failed(GRPCStatus(.keyNotProvided)) }
            service.requests.propose(
                .deleteRange, DeleteRangeRequest.with { $0.key = key }.encoded, for: self)
        case .change(let leader, let value):
            guard let leader else { return failed(.leaderFieldMissing) }
            if leader.key.isEmpty { return failed(GRPCStatus(.keyNotProvided)) }
            if value != nil, leader.lease == 0 {
                let refusal = service.leases.proposeGrant(id: 0, ttl: QueueCall.sessionTTL, .step(self))
                if let refusal { failed(refusal) }
            } else {
                propose(value, as: leader, lease: leader.lease)
            }
        }
    }

    private func propose(_ value: Data?, as leader: LeaderKey, lease: Int64) {
        let change = value.map { RequestOp.put(leader.key, $0, lease: lease) } ?? .delete(leader.key)
        let request = TxnRequest(if: leader.key, wasCreatedAt: leader.rev, then: [change])
        service.requests.propose(.txn, request.encoded, for: self)
    }

    var asker: GRPCCall? { call }

    func replied(_ outcome: Outcome) {
        switch outcome {
        case .failure(let error): failed(GRPCStatus(error))
        case .leaseGrant(_, let id, _):
            if case .change(let leader?, let value) = step, !isOver { propose(value, as: leader, lease: id) }
        case .deleteRange(let revision, _, _): succeed(service.responder.responses.begin(revision: revision))
        case .txn(let revision, let response):
            let succeeded = (try? TxnResponse(serializedBytes: response))?.succeeded ?? false
            // A Resign of somebody who does not lead any more has nothing left to do.
            if method == .proclaim, !succeeded { return failed(.electionNotLeader) }
            succeed(service.responder.responses.begin(revision: revision))
        default: break
        }
    }

    func readable() {
        memory = nil
        guard !isOver, case .leader(let name) = step else { return }
        service.findPair(Queue(name: name).oldest, for: self, call, method) { [self] leader, revision in
            guard let leader else { return failed(.electionNoLeader) }
            let header = service.responder.responses.begin(revision: revision)
            succeed(header + LeaderResponse.with { $0.kv = leader }.encoded)
        }
    }

    private func succeed(_ message: [UInt8]) {
        close()
        service.responder.respond(call, method, message)
    }

    func failed(_ status: GRPCStatus) {
        close()
        service.responder.finish(call, method, status.asInnerClientError)
    }

    func message(_ call: GRPCCall, _ bytes: borrowing RawSpan) {}

    func cancelled(_ call: GRPCCall) {
        close()
        service.responder.cancelled(call, method)
    }

    func end(_ status: GRPCStatus) { failed(status) }

    // It never watches.
    func changed(revision: Int64, events: WatchEvents) {}
    func compacted() {}
    func wake() {}

    private func close() {
        isOver = true
        service.open[call.id] = nil
    }
}
