import Backend
import EtcdAPI
import HTTP
import MVCC
import Net
import Scheduling
import Store
import Wire

/// Reads of the key space: Range, RangeStream and read-only Txns, evaluated on this loop.
extension KVService {
    /// The units that a read may take at once. All reads of a pass share two portions. When these are spent,
    /// each still gets a little, so that small ones never wait for turns.
    var immediateWork: Int {
        let portion = reads.limits.portionWork
        return max(2 * portion - workOfPass, portion / 8, 1)
    }

    /// The context for a read that is admitted with so many bytes. Unless more is free, it keeps within them
    /// by smaller portions.
    func readContext(for call: GRPCCall, admitted bytes: Int? = nil) -> ReadContext {
        let (wanted, scheduler) = (reads.limits.workingBytes, requests.scheduler)
        if wanted <= scheduler.freeAnswerBytes, call.hasRoom(forAnswer: wanted) { return reads }
        return reads.reduced(to: bytes ?? scheduler.limits.readAnswerBytes)
    }

    func header(revision: Int64) -> [UInt8] { responder.responses.begin(revision: revision) }

    func endOfPass() {
        workOfPass = 0
        reader.closeView()
    }

    /// Gives a turn to the reads whose records have arrived from the disk.
    func resumeLoadedReads() {
        guard !readsAtDisk.isEmpty else { return }
        readsAtDisk.removeAll { read in
            if read.disk.isPending { return false }
            read.recordsArrived()
            return true
        }
    }

    /// Takes the memory from reads whose clients have closed their windows, if other calls wait for it.
    func releaseIdleReads() {
        let scheduler = requests.scheduler
        if idleReads.isEmpty || scheduler.waiting[.answers] + scheduler.waiting[.worker] == 0 { return }
        for read in idleReads.values { read.releaseMemory() }
        idleReads.removeAll()
        scheduler.review(.answers)
    }

    func tick() {
        pausedReads.forEachStream(isWaiting: { $0.wantsSpool }) { $0.tick() }
    }

    func range(_ call: GRPCCall, _ bytes: borrowing RawSpan) {
        let query: RangeQuery
        do { query = try RangeQuery(decoding: bytes) } catch {
            return responder.finish(call, .range, .malformedRequest)
        }
        if !query.serializable, context.membership.localRole == .learner {
            return responder.finish(call, .range, .notSupportedForLearner)
        }
        do { try query.validate() } catch { return responder.finish(call, .range, GRPCStatus(error)) }
        if query.serializable, !requests.isAhead(query.revision) {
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
        if let reader = answer(call, query) {
            ReadTask(self, call, .range(query, since: began), reader, holding: query.keyBytes).start()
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

    /// Ends the call, or returns the reader of its answer.
    private func answer(_ call: GRPCCall, _ query: RangeQuery) -> AnswerReader? {
        let authRevision = context.auth.isEnabled ? context.auth.revision : nil
        if authRevision != nil, let refusal = access.refusalOfReading(call, query.key, query.rangeEnd) {
            responder.finish(call, .range, refusal)
            return nil
        }
        responder.counters.ranges += 1
        do throws(ReadError) {
            let direct = try reads.answerDirectly(query, bytesMax: requests.scheduler.limits.readAnswerBytes)
            { responder.responses.begin(revision: $0, reserving: $1) }
            guard let (message, pairs) = direct else {
                let reader = try AnswerReader(query, readContext(for: call)) { header(revision: $0) }
                try checkPermissions(of: authRevision)
                return reader
            }
            try checkPermissions(of: authRevision)
            responder.respond(call, .range, message)
            noteRead(call, query, pairs: pairs)
        } catch {
            responder.finish(call, .range, error)
        }
        return nil
    }

    /// Refuses a read whose state is chosen, if the permissions have changed since they were checked.
    private func checkPermissions(of authRevision: UInt64?) throws(ReadError) {
        if let authRevision, access.isStale(authRevision) { throw .refused(.authOldRevision) }
    }

    func noteRead(_ call: GRPCCall, _ query: RangeQuery, pairs: Int) {
        responder.noteRead(
            call, .range, "read-only range ", RequestText.text(of: query), "range_response_count:\(pairs)")
    }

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
        if query.serializable, !requests.isAhead(query.revision) {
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
            let reader = try ChunkReader(
                query, readContext(for: call), targetBytes: context.limits.requestBytesMax
            ) {
                header(revision: $0)
            }
            call.mayStall = true
            ReadTask(self, call, .rangeStream, reader, holding: query.keyBytes).start()
        } catch {
            responder.finish(call, .rangeStream, error)
        }
    }

    func evaluate(_ call: GRPCCall, _ transaction: ReadOnlyTransaction) {
        guard context.auth.isEnabled else { return read(call, transaction, checkedAt: nil) }
        let (authRevision, check) = (context.auth.revision, access.checkOfReading(call))
        if !transaction.isLong {
            if let refusal = check(transaction.decoded()) { return responder.finish(call, .txn, refusal) }
            return read(call, transaction, checkedAt: authRevision)
        }
        // The room for which it was admitted is kept while another thread checks the permissions.
        call.reserveAnswer(bytes: requests.scheduler.limits.readAnswerBytes)
        requests.offload(for: call, .txn, holding: transaction.request.count) {
            check(transaction.decoded())
        } then: { [unowned self] refusal in
            if let refusal { return responder.finish(call, .txn, refusal) }
            call.reserveAnswer(bytes: 0)
            read(call, transaction, checkedAt: authRevision)
        }
    }

    private func read(_ call: GRPCCall, _ transaction: ReadOnlyTransaction, checkedAt authRevision: UInt64?) {
        let reader = AnswerReader(transaction, readContext(for: call)) { header(revision: $0) }
        do { try checkPermissions(of: authRevision) } catch { return responder.finish(call, .txn, error) }
        ReadTask(self, call, .readOnly(transaction), reader, holding: transaction.request.count).start()
    }

    /// Counts a read-only Txn that was answered just now.
    func noteRead(_ call: GRPCCall, _ transaction: ReadOnlyTransaction, ranges: Int, size: Int) {
        responder.counters.ranges += UInt64(ranges)
        if ranges > 1 { responder.counters.readTxns += 1 }
        responder.noteRead(call, .txn, "read-only txn ", transaction.text, "size:\(size)")
    }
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
