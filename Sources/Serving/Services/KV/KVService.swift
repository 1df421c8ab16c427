import EtcdAPI
import HTTP
import MVCC
import Scheduling
import Store
import Wire

/// The KV service of one event loop. This file has the calls that go through the log.
final class KVService {
    let context: ServicesContext
    let responder: Responder
    let requests: EngineRequests
    let access: Access
    let reader: KeyspaceReader
    private var compactions = PhysicalCompactions()
    let reads: ReadContext
    /// The reads that wait for their clients, by the ids of their calls.
    var pausedReads: [UInt64: ReadTask] = [:]
    /// Those of them that may have to give their memory back.
    var idleReads: [UInt64: ReadTask] = [:]
    /// The reads that wait for their records.
    var readsAtDisk: [ReadTask] = []
    /// The units that reads have taken in this pass without waiting for turns.
    var workOfPass = 0

    init(
        _ context: ServicesContext, _ responder: Responder, _ requests: EngineRequests, _ access: Access,
        _ reader: KeyspaceReader
    ) {
        self.context = context
        self.responder = responder
        self.requests = requests
        self.access = access
        self.reader = reader
        reads = ReadContext(reader, limits: context.limits.reads, room: context.sortRoom)
    }

    func put(_ call: GRPCCall, _ bytes: borrowing RawSpan) {
        guard let command = try? PutCommand(decoding: bytes) else {
            return responder.finish(call, .put, .malformedRequest)
        }
        guard requests.fitsQuota(cost: command.quotaCost) else { return requests.refuseForSpace(call, .put) }
        do { try command.validate() } catch { return responder.finish(call, .put, GRPCStatus(error)) }
        write(call, .put, .put, bytes, .put(call), listsPairs: command.wantsPrevious)
    }

    /// Proposes a write. The memory for its answer is reserved first.
    @inline(__always) private func write(
        _ call: GRPCCall, _ method: Method, _ kind: InternalRaftRequest.Kind, _ bytes: borrowing RawSpan,
        _ waiter: Waiter, listsPairs: Bool, changes: Int = 1
    ) {
        let resource: Resource = listsPairs ? .answers : .shortAnswers
        let room = answerBytes(for: call, listsPairs: listsPairs, operations: method == .txn ? changes : 1)
        guard call.share.admits(room, of: resource) else {
            let request = bytes.copied()
            return requests.reserveAnswer(
                for: call, method, bytes: room, of: resource, holding: request.count
            ) {
                // The span does not outlive `request`.
                unsafe self.requests.proposeOrRefuse(
                    call, method, kind, request.span.bytes, waiter, changes: changes)
            }
        }
        call.reserveAnswer(bytes: room, of: resource)
        requests.proposeOrRefuse(call, method, kind, bytes, waiter, changes: changes)
    }

    private func answerBytes(for call: GRPCCall, listsPairs: Bool, operations: Int) -> Int {
        let limits = requests.scheduler.limits
        // The answer to an operation without pairs has at most 28 bytes.
        guard listsPairs else { return limits.shortAnswerBytes * (1 + operations / 16) }
        // The gateway needs buffers of its own to turn the answer into JSON.
        return limits.writeAnswerBytes + (call.isInner ? 2 * limits.readAnswerBytes : 0)
    }

    func respondPut(_ call: GRPCCall, revision: Int64, previous: [UInt8]?) {
        var message = responder.responses.begin(revision: revision, reserving: previous?.count ?? 0)
        if let previous { message.appendField(PutResponse.Field.prevKv, always: previous) }
        responder.respond(call, .put, message)
    }

    func deleteRange(_ call: GRPCCall, _ bytes: borrowing RawSpan) {
        guard let command = try? DeleteRangeCommand(decoding: bytes) else {
            return responder.finish(call, .deleteRange, .malformedRequest)
        }
        do { try command.validate() } catch { return responder.finish(call, .deleteRange, GRPCStatus(error)) }
        write(
            call, .deleteRange, .deleteRange, bytes, .deleteRange(call), listsPairs: command.wantsPrevious,
            changes: keyCount(of: command))
    }

    /// The number of keys that it would delete now. The index knows that without a walk.
    private func keyCount(of command: DeleteRangeCommand) -> Int {
        if command.rangeEnd.isEmpty { return 1 }
        var options = SelectionOptions()
        (options.isCountOnly, options.wantsRecords, options.keysMax) = (true, false, reads.limits.portionWork)
        let range = KeyRange(key: command.key, rangeEnd: command.rangeEnd)
        guard let selection = try? reader.select(range, options: options) else { return 1 }
        defer { selection.release() }
        return selection.count
    }

    func respondDeleteRange(_ call: GRPCCall, revision: Int64, deleted: Int64, previous: [[UInt8]]) {
        var message = responder.responses.begin(
            revision: revision, reserving: previous.reduce(16) { $0 + $1.count + 11 })
        message.appendField(DeleteRangeResponse.Field.deleted, deleted)
        for pair in previous {
            message.appendField(DeleteRangeResponse.Field.prevKvs, always: pair)
        }
        responder.respond(call, .deleteRange, message)
    }

    func txn(_ call: GRPCCall, _ bytes: borrowing RawSpan) {
        let operationsMax = context.limits.txnOperationsMax
        if RequestSchema.transaction.hasManyFields(bytes, beyond: context.limits.serving.requestFieldsMax) {
            let request = bytes.copied()
            // The log has to refuse a nested Txn while this alarm is on.
            let forLog = context.alarms.isActive(.corrupt)
            // The spans do not outlive `request`.
            return requests.offload(for: call, .txn, holding: request.count) {
                let request = request
                return unsafe CheckedTransaction(
                    request.span.bytes, operationsMax: operationsMax, isLong: true, forLog: forLog)
            } then: { [unowned self] checked in
                unsafe txn(call, request.span.bytes, checked)
            }
        }
        txn(call, bytes, CheckedTransaction(bytes, operationsMax: operationsMax))
    }

    private func txn(_ call: GRPCCall, _ bytes: borrowing RawSpan, _ checked: CheckedTransaction?) {
        guard let checked else { return responder.finish(call, .txn, .malformedRequest) }
        guard requests.fitsQuota(cost: checked.quotaCost) else { return requests.refuseForSpace(call, .txn) }
        switch checked.verdict {
        case .refused(let refusal): responder.finish(call, .txn, GRPCStatus(refusal))
        case .writes(let changes):
            write(call, .txn, .txn, bytes, .txn(call), listsPairs: checked.listsPairs, changes: changes)
        case .reads(let transaction)
        where transaction.isSerializable && !requests.isAhead(transaction.newestRevision):
            let room = requests.scheduler.limits.readAnswerBytes
            if call.admitsAnswer(bytes: room) { return evaluate(call, transaction) }
            requests.awaitRoom(for: call, .txn, bytes: room, holding: bytes.byteCount) { [self] in
                evaluate(call, transaction)
            }
        case .reads(let transaction): requests.reads.gather(.txn(call, transaction))
        }
    }

    func respondTxn(_ call: GRPCCall, revision: Int64, response: [UInt8]) {
        var message = responder.responses.begin(revision: revision, reserving: response.count)
        message.append(contentsOf: response)
        responder.respond(call, .txn, message)
    }

    /// Answers a write whose pairs the apply thread has not read. The task takes over its reservation.
    func respond(_ call: GRPCCall, _ method: Method, _ answer: DeferredAnswer) {
        if context.audit != nil, call.isOpen {
            let outline = responder.responses.begin(revision: answer.revision) + answer.outline
            responder.endAudit(call, .ok, answer: outline)
        }
        call.reserveAnswer(bytes: 0)
        let reads = readContext(for: call, admitted: requests.scheduler.limits.writeAnswerBytes)
        let reader = AnswerReader(answer, reads) { header(revision: $0) }
        ReadTask(self, call, .write(method), reader, holding: answer.requestSize).start()
    }

    func compact(_ call: GRPCCall, _ bytes: borrowing RawSpan) {
        guard let request = CompactionShape(decoding: bytes) else {
            return responder.finish(call, .compact, .malformedRequest)
        }
        requests.proposeOrRefuse(
            call, .compact, .compaction, bytes, .compaction(call, physical: request.physical))
    }

    /// Answers a compaction that was applied. With `physical` the answer comes when the deletions are on the
    /// disk.
    func compactionApplied(_ call: GRPCCall, physical: Bool, revision: Int64, compacted: Int64) {
        if physical, !compactions.isFinished(compacted) {
            compactions.wait(call, revision: compacted)
        } else {
            responder.respond(call, .compact, responder.responses.begin(revision: revision))
        }
    }

    private func respondCompacted(_ call: GRPCCall) {
        responder.respond(
            call, .compact, responder.responses.begin(revision: context.keyspace.currentRevision))
    }

    /// Answers calls that wait for the physical compaction through `revision`, which is now on the disk.
    func compacted(through revision: Int64) {
        responder.refreshTerm()
        for call in compactions.finish(through: revision) { respondCompacted(call) }
    }

    func endAll(_ status: GRPCStatus) {
        for read in exchange(&readsAtDisk, with: []) { read.drop(isStopping: true) }
        for call in compactions.removeAll() { responder.finish(call, .compact, status) }
    }
}

/// The only field of a CompactionRequest that is needed before it is applied.
private struct CompactionShape {
    var physical = false

    init?(decoding bytes: borrowing RawSpan) {
        var cursor = WireCursor()
        do {
            while let field = try cursor.next(in: bytes) {
                if field.number == 2, case .varint(let value) = field.value { physical = value != 0 }
            }
        } catch { return nil }
    }
}

/// Calls of Compact with `physical` that wait for the deletions.
struct PhysicalCompactions {
    /// All deletions through this revision are on the disk. This may be known before the answer that names
    /// the revision arrives.
    private var finished: Int64 = -1
    private var waiting: [(call: GRPCCall, revision: Int64)] = []

    func isFinished(_ revision: Int64) -> Bool { revision <= finished }

    mutating func wait(_ call: GRPCCall, revision: Int64) { waiting.append((call, revision)) }

    /// The calls that a finished compaction answers.
    mutating func finish(through revision: Int64) -> [GRPCCall] {
        finished = max(finished, revision)
        let done = waiting.filter { $0.revision <= finished }.map(\.call)
        waiting.removeAll { $0.revision <= finished || !$0.call.isOpen }
        return done
    }

    mutating func removeAll() -> [GRPCCall] {
        defer { waiting.removeAll() }
        return waiting.map(\.call)
    }
}
