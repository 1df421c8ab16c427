import EtcdAPI
import HTTP
import MVCC
import Net
import Raft
import Replication
import Store
import SwiftProtobuf
import Wire

/// The Lease service of one event loop (docs/protocol/leases.md).
final class LeaseService {
    /// The bytes that a lease counts against the quota.
    private static let leaseCost = 64
    /// At this size `holders` is emptied.
    private static let holdersMax = 1024

    let context: ServicesContext
    let responder: Responder
    let requests: EngineRequests
    let access: Access
    /// The open streams, by the id of their call.
    var keepAlives: [UInt64: KeepAliveStream] = [:]
    private var appliedAtTick = LogIndex(0)
    /// Saves a system call for each grant. The id of a lease is no secret: etcd counts them up.
    private var ids = SeededGenerator(seed: .random(in: .min ... .max))
    /// The leases of one connection share their holder, which is kept here by its address.
    private var holders: [String: LeaseHolder] = [:]

    init(
        _ context: ServicesContext, _ responder: Responder, _ requests: EngineRequests, _ access: Access
    ) {
        self.context = context
        self.responder = responder
        self.requests = requests
        self.access = access
    }

    func leaseGrant(_ call: GRPCCall, _ bytes: borrowing RawSpan) {
        guard let numbers = try? IntegerFields(decoding: bytes) else {
            return responder.finish(call, .leaseGrant, .malformedRequest)
        }
        guard requests.fitsQuota(cost: Self.leaseCost) else {
            return requests.refuseForSpace(call, .leaseGrant)
        }
        if let refusal = proposeGrant(id: numbers.second, ttl: numbers.first, .leaseGrant(call)) {
            responder.finish(call, .leaseGrant, refusal)
        }
    }

    /// Proposes a grant; an id of 0 is replaced by a random positive one, and too short a TTL is raised.
    func proposeGrant(id: Int64, ttl: Int64, _ waiter: Waiter) -> GRPCStatus? {
        var request: [UInt8] = []
        request.appendField(LeaseGrantRequest.Field.ttl, max(ttl, context.lessor.minimumTTL))
        request.appendField(
            LeaseGrantRequest.Field.id, id == 0 ? Int64.random(in: 1...Int64.max, using: &ids) : id)
        return requests.propose(.leaseGrant, request, waiter)
    }

    func respondLeaseGrant(_ call: GRPCCall, revision: Int64, id: Int64, ttl: Int64) {
        context.lessor.note(holder(of: call), of: id, at: context.leaseTime)
        var message = responder.responses.begin(revision: revision)
        message.appendField(LeaseGrantResponse.Field.id, id)
        message.appendField(LeaseGrantResponse.Field.ttl, ttl)
        responder.respond(call, .leaseGrant, message)
    }

    func holder(of call: GRPCCall) -> LeaseHolder {
        let user = context.auth.isEnabled ? (try? access.identity(of: call).user) ?? [] : []
        let (certificate, remote) = (call.peerCommonName ?? [], call.account?.remote ?? call.peer)
        if let known = holders[remote], known.user == user, known.certificate == certificate { return known }
        if holders.count == Self.holdersMax { holders.removeAll(keepingCapacity: true) }
        let holder = LeaseHolder(user: user, certificate: certificate, remote: remote)
        holders[remote] = holder
        return holder
    }

    func leaseRevoke(_ call: GRPCCall, _ bytes: borrowing RawSpan) {
        guard (try? IntegerFields(decoding: bytes)) != nil else {
            return responder.finish(call, .leaseRevoke, .malformedRequest)
        }
        requests.proposeOrRefuse(call, .leaseRevoke, .leaseRevoke, bytes, .leaseRevoke(call))
    }

    func renew(_ lease: Int64) -> Lessor.Renewal { context.lessor.renew(id: lease, at: context.leaseTime) }

    /// Renews and answers if no permission has to be checked and this member is known to lead. Returns false
    /// if the request has to go through the queue of its stream.
    func renewAtOnce(_ lease: Int64, for stream: KeepAliveStream) -> Bool {
        if context.auth.isEnabled { return false }
        guard context.engine.decidesAlone || requests.isCertainToLead else { return false }
        let revision = context.keyspace.currentRevision
        guard case .renewed(let ttl) = renew(lease) else { return false }
        responder.counters.leasesRenewed += 1
        answerRenewal(of: lease, ttl: ttl, revision: revision, to: stream)
        return true
    }

    func answerRenewal(of lease: Int64, ttl: Int64, revision: Int64, to stream: KeepAliveStream) {
        context.lessor.note(stream.holder, of: lease, at: context.leaseTime)
        var message = responder.responses.begin(revision: revision)
        message.appendField(LeaseKeepAliveResponse.Field.id, lease)
        message.appendField(LeaseKeepAliveResponse.Field.ttl, ttl)
        responder.send(stream.call, .leaseKeepAlive, message)
    }

    /// Proposes a LeaseCheckpointRequest. It must not be forwarded to another leader, which may have renewed
    /// the leases: the leader after that one would then end them too early.
    func proposeCheckpoints(_ checkpoints: [(id: Int64, remainingTTL: Int64)]) {
        let status = context.engine.status
        guard status.leader == context.member else { return }
        var request = LeaseCheckpointRequest()
        request.checkpoints = checkpoints.map { id, ttl in .with { ($0.id, $0.remainingTtl) = (id, ttl) } }
        requests.proposeWhileLeading(status.term, .leaseCheckpoint, request.encoded, .leaseCheckpoint)
    }

    /// `loop`: the number of this event loop.
    func tick(loop: Int) {
        let status = context.engine.status
        // In a cluster a renewal waits until what is committed has been applied.
        if status.applied >= status.committed || status.applied != appliedAtTick {
            context.lessor.serves(loop: loop, at: context.leaseTime)
        }
        appliedAtTick = status.applied
        keepAlives.forEachStream(isWaiting: { $0.isWaiting }) { $0.tick() }
    }

    func endAll(_ status: GRPCStatus) {
        for stream in keepAlives.values { stream.end(status) }
    }
}
