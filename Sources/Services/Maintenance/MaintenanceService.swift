import EtcdAPI
import HTTP
import MVCC
import Raft
import Store
import Wire

/// The Maintenance service (docs/protocol/members.md). Long operations run on the maintenance thread, and
/// `performed` takes their results.
final class MaintenanceService {
    let context: ServicesContext
    let responder: Responder
    let requests: EngineRequests
    /// Calls that wait for the maintenance thread. They have no timeout, because a defragmentation may take
    /// minutes.
    private var operations: [UInt64: (call: GRPCCall, method: Method)] = [:]
    /// Snapshot streams that have sent all that was written so far.
    private var starving: [UInt64: SnapshotStream] = [:]
    private var moves: [LeadershipMove] = []

    init(_ context: ServicesContext, _ responder: Responder, _ requests: EngineRequests) {
        self.context = context
        self.responder = responder
        self.requests = requests
    }

    func alarm(_ call: GRPCCall, _ bytes: borrowing RawSpan) {
        guard let fields = try? Fields(decoding: bytes) else {
            return responder.finish(call, .alarm, .malformedRequest)
        }
        var request: [UInt8] = []
        request.appendField(1, fields.number(1))
        request.appendField(2, fields.number(2))
        // An unknown alarm counts as none. Members of etcd would end if it were raised.
        request.appendField(
            3, AlarmRecord.Kind(rawValue: Int(fields.number(3))) == nil ? 0 : fields.number(3))
        requests.proposeOrRefuse(call, .alarm, .alarm, request, .alarm(call))
    }

    func hashKV(_ call: GRPCCall, _ bytes: borrowing RawSpan) {
        guard let request = try? TwoNumbers(decoding: bytes) else {
            return responder.finish(call, .hashKV, .malformedRequest)
        }
        perform(.hashKV(revision: request.first), for: call, .hashKV)
    }

    /// Whether no call waits for the maintenance thread.
    var isIdle: Bool { operations.isEmpty }

    func perform(_ operation: MaintenanceOperation, for call: GRPCCall, _ method: Method) {
        let id = requests.drawID()
        operations[id] = (call, method)
        context.engine.perform(id, operation)
    }

    /// Answers the call that waits for a maintenance operation.
    func performed(_ id: UInt64, _ result: MaintenanceResult) {
        guard let (call, method) = operations.removeValue(forKey: id), call.isOpen else {
            if case .snapshot(let copy, _) = result { copy.cancel() }
            return
        }
        responder.refreshTerm()
        finishMaintenance(id, call, method, result)
    }

    /// Lets a snapshot stream go on.
    func copied(_ id: UInt64) { starving.removeValue(forKey: id)?.fill() }

    private func finishMaintenance(
        _ id: UInt64, _ call: GRPCCall, _ method: Method, _ result: MaintenanceResult
    ) {
        let revision = context.keyspace.currentRevision
        switch result {
        case .hash(let hash):
            var message = responder.responses.begin(revision: revision)
            message.appendField(2, UInt64(hash))
            responder.respond(call, method, message)
        case .hashKV(let hash, let compactRevision, let hashRevision):
            var message = responder.responses.begin(revision: revision)
            message.appendField(2, UInt64(hash))
            message.appendField(3, compactRevision)
            message.appendField(4, hashRevision)
            responder.respond(call, method, message)
        // This answer has no header, as in etcd.
        case .defragmented: responder.respond(call, method, [])
        case .snapshot(let copy, let size):
            let stream = SnapshotStream(responder, call, copy, size: size, version: context.storage) {
                [weak self] in self?.starving[id] = $0
            }
            stream.start()
        case .compacted: responder.finish(call, method, GRPCStatus(.compacted))
        case .futureRevision: responder.finish(call, method, GRPCStatus(.futureRevision))
        case .failed(let text): responder.finish(call, method, GRPCStatus(.unknown, text))
        }
    }

    func respondAlarm(_ call: GRPCCall, revision: Int64, alarms: [AlarmRecord]) {
        var message = responder.responses.begin(revision: revision)
        for alarm in alarms { message.appendField(2, always: alarm.encoded) }
        responder.respond(call, .alarm, message)
    }

    func respondStatus(_ call: GRPCCall) {
        let status = context.engine.status
        let size = context.engine.backendSize
        responder.responses.term = status.term
        var message = responder.responses.begin(revision: context.keyspace.currentRevision, reserving: 128)
        message.appendField(2, context.version)
        message.appendField(3, size.total)
        message.appendField(4, status.leader?.rawValue ?? 0)
        message.appendField(5, status.committed.rawValue)
        message.appendField(6, status.term.rawValue)
        message.appendField(7, status.applied.rawValue)
        for error in statusErrors(status) { message.appendField(8, always: Array(error.utf8)) }
        message.appendField(9, size.inUse)
        message.appendField(10, context.membership.isLocalLearner)
        message.appendField(11, context.storage)
        message.appendField(12, context.limits.quotaReported)
        message.appendField(13, always: downgradeInfo())
        responder.respond(call, .status, message)
    }

    /// Errors as etcd words them: alarms in the text form of its protobuf library, with a space at the end.
    private func statusErrors(_ status: EngineStatus) -> [String] {
        let leaderless = status.leader == nil ? [GRPCStatus.noLeader.message] : []
        return leaderless
            + context.alarms.list().map { alarm in
                let kind = alarm.kind == .noSpace ? "NOSPACE" : "CORRUPT"
                return "memberID:\(alarm.member.rawValue) alarm:\(kind) "
            }
    }

    /// DowngradeInfo {1 enabled, 2 targetVersion}. Without a downgrade it is present and empty.
    private func downgradeInfo() -> [UInt8] {
        let target = context.membership.downgrade
        var bytes: [UInt8] = []
        bytes.appendField(1, target.enabled)
        if target.enabled { bytes.appendField(2, Array(target.version.utf8)) }
        return bytes
    }

    // MoveLeader.

    func moveLeader(_ call: GRPCCall, _ bytes: borrowing RawSpan) {
        guard let request = try? TwoNumbers(decoding: bytes) else {
            return responder.finish(call, .moveLeader, .malformedRequest)
        }
        let target = MemberID(UInt64(bitPattern: request.first))
        guard context.engine.status.leader == context.member else {
            return responder.finish(call, .moveLeader, .notLeader)
        }
        guard let member = context.membership.member(target), !member.isLearner else {
            return responder.finish(call, .moveLeader, .badLeaderTransferee)
        }
        if target != context.member { context.engine.transferLeadership(to: target) }
        moves.append(LeadershipMove(call: call, target: target))
        tickMoves()
    }

    /// Answers calls whose target leads now. The others wait until the deadline of their caller.
    func tickMoves() {
        guard !moves.isEmpty else { return }
        let leader = context.engine.status.leader
        for move in moves where move.target == leader { responder.respond(move.call, .moveLeader, []) }
        moves.removeAll { $0.target == leader || !$0.call.isOpen }
    }

    func endAll(_ status: GRPCStatus) {
        for (call, method) in operations.values { responder.finish(call, method, status) }
        operations.removeAll()
        for move in moves { responder.finish(move.call, .moveLeader, status) }
        moves.removeAll()
    }
}

/// A call of MoveLeader that waits until its target leads.
struct LeadershipMove {
    var call: GRPCCall
    var target: MemberID
}
