import EtcdAPI
import FoundationEssentials
import HTTP
import MVCC
import Raft
import Replication
import Store
import SwiftProtobuf
import Wire

/// The Maintenance service (docs/protocol/members.md). Long operations run on the maintenance thread, and
/// `performed` takes their results.
final class MaintenanceService {
    let context: ServicesContext
    let responder: Responder
    let requests: EngineRequests
    /// Calls that wait for the maintenance thread. They have no timeout, because a defragmentation may take
    /// minutes.
    private var operations: [UInt64: (call: GRPCCall, method: Method, isCurrent: Bool)] = [:]
    /// Snapshot streams that have sent all that was written so far.
    private var starving: [UInt64: SnapshotStream] = [:]
    private var moves: [LeadershipMove] = []

    init(_ context: ServicesContext, _ responder: Responder, _ requests: EngineRequests) {
        self.context = context
        self.responder = responder
        self.requests = requests
    }

    func alarm(_ call: GRPCCall, _ bytes: borrowing RawSpan) {
        var known = BinaryDecodingOptions()
        known.discardUnknownFields = true
        guard var request = try? AlarmRequest(serializedBytes: bytes.copied(), options: known) else {
            return responder.finish(call, .alarm, .malformedRequest)
        }
        // An unknown alarm counts as none. Members of etcd would end if it were raised.
        if case .UNRECOGNIZED = request.alarm { request.alarm = .none }
        requests.proposeOrRefuse(call, .alarm, .alarm, request.encoded, .alarm(call))
    }

    func hashKV(_ call: GRPCCall, _ bytes: borrowing RawSpan) {
        guard let request = try? HashKVRequest(serializedBytes: bytes.copied()) else {
            return responder.finish(call, .hashKV, .malformedRequest)
        }
        let operation = MaintenanceOperation.hashKV(revision: request.revision)
        if request.revision == 0 || requests.isAhead(request.revision) {
            catchUp(operation, for: call, .hashKV)
        } else {
            perform(operation, for: call, .hashKV)
        }
    }

    /// Begins an operation once this member has every write that was answered, or has found no majority.
    func catchUp(_ operation: MaintenanceOperation, for call: GRPCCall, _ method: Method) {
        if context.engine.decidesAlone {
            begin(operation, for: call, method, isCurrent: true)
        } else if requests.isKnownToBeCutOff {
            begin(operation, for: call, method, isCurrent: false)
        } else {
            requests.reads.gather(.maintenance(call, method, operation))
        }
    }

    /// Only one backup of a connection passes its unread streams, so that their memory has a bound.
    func begin(_ operation: MaintenanceOperation, for call: GRPCCall, _ method: Method, isCurrent: Bool) {
        guard operation == .snapshot else { return perform(operation, for: call, method) }
        if !isCurrent { context.log?.reportStaleBackup(for: call, at: context.keyspace.currentRevision) }
        requests.unread.add(backup: call)
        requests.reserveAnswer(
            for: call, .snapshot, bytes: SnapshotStream.workingBytes,
            staysUnread: { [requests] in requests.unread.isFurther(backup: call) }
        ) { [self] in perform(.snapshot, for: call, .snapshot, isCurrent: isCurrent) }
    }

    /// Whether no call waits for the maintenance thread.
    /// Backups are left out, because they may wait behind one that its client does not read.
    var isIdle: Bool { operations.values.allSatisfy { $0.1 == .snapshot } }

    /// `isCurrent` is false for a backup that no majority has confirmed.
    func perform(
        _ operation: MaintenanceOperation, for call: GRPCCall, _ method: Method, isCurrent: Bool = true
    ) {
        let id = requests.drawID()
        operations[id] = (call, method, isCurrent)
        context.engine.perform(id, operation)
    }

    /// Answers the call that waits for a maintenance operation.
    func performed(_ id: UInt64, _ result: MaintenanceResult) {
        guard let (call, method, isCurrent) = operations.removeValue(forKey: id), call.isOpen else {
            if case .snapshot(let copy, _) = result { copy.cancel() }
            return
        }
        responder.refreshTerm()
        finishMaintenance(id, call, method, result, isCurrent: isCurrent)
    }

    /// Lets a snapshot stream go on.
    func copied(_ id: UInt64) { starving.removeValue(forKey: id)?.fill() }

    private func finishMaintenance(
        _ id: UInt64, _ call: GRPCCall, _ method: Method, _ result: MaintenanceResult, isCurrent: Bool
    ) {
        let revision = context.keyspace.currentRevision
        switch result {
        case .hash(let hash):
            responder.respond(call, method, revision: revision, HashResponse.with { $0.hash = hash })
        case .hashKV(let hash, let compactRevision, let hashRevision):
            var answer = HashKVResponse()
            (answer.hash, answer.compactRevision, answer.hashRevision) = (hash, compactRevision, hashRevision)
            responder.respond(call, method, revision: revision, answer)
        // This answer has no header, as in etcd.
        case .defragmented: responder.respond(call, method, [])
        case .snapshot(let copy, let size):
            let version = context.membership.servedVersion.text
            let stream = SnapshotStream(responder, call, copy, size: size, version: version) {
                [weak self] in self?.starving[id] = $0
            }
            stream.start(isConfirmed: isCurrent)
        case .prefixes(let rows): responder.respond(call, method, PrefixesResponse(rows).encoded)
        case .compacted: responder.finish(call, method, GRPCStatus(.compacted))
        case .futureRevision: responder.finish(call, method, GRPCStatus(.futureRevision))
        case .failed(let text): responder.finish(call, method, GRPCStatus(.unknown, text))
        }
    }

    func respondAlarm(_ call: GRPCCall, revision: Int64, alarms: [AlarmRecord]) {
        var answer = AlarmResponse()
        answer.alarms = alarms.map { alarm in
            .with {
                ($0.memberID, $0.alarm) = (
                    alarm.member.rawValue, alarm.kind == .noSpace ? .nospace : .corrupt
                )
            }
        }
        // `etcdctl endpoint health` lists the alarms, and is what a rolling restart goes by.
        requests.awaitWAL { [responder, answer] isDurable in
            guard isDurable else { return responder.finish(call, .alarm, .requestTimedOut) }
            responder.respond(call, .alarm, revision: revision, answer)
        }
    }

    func respondStatus(_ call: GRPCCall) {
        let status = context.engine.status
        let size = context.engine.backendSize
        responder.responses.term = status.term
        let downgrade = context.membership.downgrade
        var answer = StatusResponse()
        answer.version = context.membership.toldVersion.text
        answer.dbSize = size.total
        answer.leader = status.leader?.rawValue ?? 0
        answer.raftIndex = status.committed.rawValue
        answer.raftTerm = status.term.rawValue
        answer.raftAppliedIndex = status.applied.rawValue
        answer.errors = statusErrors(status)
        answer.dbSizeInUse = size.inUse
        answer.isLearner = context.membership.isLocalLearner
        answer.storageVersion = context.membership.servedVersion.text
        answer.dbSizeQuota = context.limits.quotaReported
        // Without a downgrade this is present and empty.
        answer.downgradeInfo.enabled = downgrade.enabled
        if downgrade.enabled { answer.downgradeInfo.targetVersion = downgrade.version }
        responder.respond(call, .status, revision: context.keyspace.currentRevision, answer)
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

    // MoveLeader.

    func moveLeader(_ call: GRPCCall, _ bytes: borrowing RawSpan) {
        guard let request = try? MoveLeaderRequest(serializedBytes: bytes.copied()) else {
            return responder.finish(call, .moveLeader, .malformedRequest)
        }
        let target = MemberID(request.targetID)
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
        for (call, method, _) in operations.values { responder.finish(call, method, status) }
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
