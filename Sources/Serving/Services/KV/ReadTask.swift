import EtcdAPI
import HTTP
import Invariants
import MVCC
import Net
import Scheduling
import Store

/// Drives the `MessageReader` of one call. Its first steps run at once, and most reads end there. The others
/// take turns in the `Scheduler`, and pause whenever their client has not taken what is ready, or their next
/// records have to be read from the disk.
///
/// It reserves all its working memory before the first step. While its client has closed the window of its
/// stream, it gives that memory to calls that wait, because the client may need their answers first. When a
/// pressing compaction waits for it, it goes on without its client, by a `SpoolingReader`.
final class ReadTask: ScheduledTask, MessageSource {
    enum Request {
        /// `since` is when the loop took it up.
        case range(RangeQuery, since: MonotonicTime)
        case rangeStream
        case readOnly(ReadOnlyTransaction)
        /// A write that is applied.
        case write(Method)
        /// A read of Lock or Election, which is short. The closure gets the message, unless the call ends.
        case lookup((Result<[UInt8], ReadError>) -> Void)
    }

    /// Clients take a single message as fast as they can, and making it again may mean sorting again. So only
    /// a RangeStream gives its memory back before this time.
    private static let idleTimeMin = Duration.seconds(1)

    private let service: KVService
    let call: GRPCCall
    private let request: Request
    private let times: AnswerTimes
    /// The bytes of the request that are kept.
    private let requestBytes: Int
    /// Both are nil when the answer is sent, given up or failed.
    private var reader: (any MessageReader)?
    /// Of `waitingRequests` while it keeps only its place.
    private var memory: Reservation?
    /// True while the task neither runs nor is queued.
    private var isPaused = false
    private var isSpooling = false
    private(set) var disk = DiskWait()
    /// When its client last took bytes. It is nil while the client waits for the member.
    private var stalledSince: MonotonicTime?
    /// True while the call holds this task as its message.
    private var isSending = false
    private var becameReady: (() -> Void)?
    private var collected: [UInt8] = []
    private(set) var size = 0
    /// The bytes of the present message that the call has not taken.
    private var unsent = 0

    init(
        _ service: KVService, _ call: GRPCCall, _ request: Request, _ reader: any MessageReader,
        holding bytes: Int
    ) {
        (self.service, self.call, self.request, self.reader) = (service, call, request, reader)
        (times, requestBytes) = (service.responder.answering, bytes)
        memory = Reservation(bytes + reader.workingBytes, of: .answers, for: call.share)
    }

    private var method: Method {
        switch request {
        case .range: .range
        case .rangeStream: .rangeStream
        case .readOnly: .txn
        case .write(let method): method
        case .lookup: .lock
        }
    }

    func start() {
        var left = service.immediateWork
        while left > 0 {
            let work = step(workMax: left)
            left -= work
            service.workOfPass += work
            if pauseIfBlocked() { return }
        }
        call.schedule(self)
    }

    func resume(_ turn: inout Turn) -> Bool {
        if turn.grant != nil, reader != nil { memory = turn.grant.take() }
        if isSpooling { followConnection() }
        turn.cost += step(workMax: .max) * Cost.key
        return !pauseIfBlocked()
    }

    /// Has to be called when `disk` is no longer pending.
    func recordsArrived() { if reader != nil { call.schedule(self) } }

    /// Has its client repeat a linearizable read at another member, unless the answer is partly sent.
    func sendOn() {
        let isLinearizable =
            switch request {
            case .range(let query, _): !query.serializable
            case .readOnly(let transaction): !transaction.isSerializable
            case .rangeStream, .write, .lookup: false
            }
        guard isLinearizable, reader != nil, !isSending else { return }
        end()
        service.responder.finish(call, method, .sentOn)
    }

    func drop(isStopping: Bool) {
        // An answer that is partly sent goes on for as long as its connection does.
        if isSending { return call.schedule(self) }
        end()
        switch request {
        case .lookup: break
        case .write: service.responder.finish(call, method, .requestTimedOut)
        default: service.responder.finish(call, method, .serverStopped)
        }
    }

    /// Returns the units of work.
    private func step(workMax: Int) -> Int {
        invariant(!isPaused, "A read was resumed while it waits for its client.")
        if !call.isOpen, !isSending { end() }
        guard let reader, reader.canAdvance else { return 0 }
        defer { if readyBytes > 0 { becameReady.take()?() } }
        do throws(MVCCError) {
            let work = try disk.attempt(through: service.reader) { () throws(MVCCError) in
                try reader.advance(workMax: workMax)
            }
            memory?.resize(to: requestBytes + reader.workingBytes)
            guard let work else { return 1 }
            if !isSending, let size = reader.messageSize { try deliver(size, from: reader) }
            return work
        } catch {
            fail(ReadError(error))
            return 0
        }
    }

    /// Returns true if it has ended, or has to wait for its client or for the disk.
    private func pauseIfBlocked() -> Bool {
        guard let reader else { return true }
        if disk.isPending {
            service.readsAtDisk.append(self)
            return true
        }
        if reader.canAdvance { return false }
        invariant(isSending, "A read waits for a client that has been sent nothing.")
        service.pausedReads[call.id] = self
        isPaused = true
        setStalled(since: stalledSince ?? service.requests.now)
        offerMemory()
        return true
    }

    private var keepsOnlyPlace: Bool { memory?.resource == .waitingRequests }

    private func offerMemory() {
        guard isPaused, !keepsOnlyPlace, let stalledSince else { return }
        guard method == .rangeStream || service.requests.now - stalledSince >= Self.idleTimeMin else {
            return
        }
        service.idleReads[call.id] = self
        // This makes another pass follow, also if the window is closed by the write at the end of this one.
        if call.share.waiting[.answers] > 0 { call.share.scheduler.review(.answers) }
    }

    /// Keeps only its place in the answer, if its client takes nothing of it.
    func releaseMemory() {
        guard call.isWindowClosed, let reader else { return }
        reader.releasePairs()
        memory = call.reserveWaiting(bytes: requestBytes)
    }

    private func resumeIfUnblocked() {
        guard isPaused, let reader, reader.canAdvance else { return }
        endPause()
        guard keepsOnlyPlace else { return call.schedule(self) }
        call.schedule(self, needing: requestBytes + reader.workingBytes, of: .answers)
    }

    private func endPause() {
        isPaused = false
        service.pausedReads[call.id] = nil
        service.idleReads[call.id] = nil
    }

    private func setStalled(since time: MonotonicTime?) {
        if time != stalledSince { reader?.pin.setStalled(since: time?.nanoseconds) }
        stalledSince = time
    }

    /// A client that is busy with the other answers of its connection has not stalled.
    private func followConnection() {
        if let stalledSince, let time = call.lastRead() { setStalled(since: max(stalledSince, time)) }
    }

    /// Whether `tick` may resume the task.
    var wantsSpool: Bool { isSpooling || reader?.pin.isPressed == true }

    /// Has to be called at every tick while the task is paused.
    func tick() {
        // The spool's disk may have ended a stall, however long that was.
        defer { if readyBytes > 0 { becameReady.take()?() } }
        followConnection()
        if call.isWindowClosed { offerMemory() }
        guard wantsSpool, let reader, let stalledSince, let space = service.context.spoolSpace else { return }
        if service.requests.now - stalledSince >= service.context.keyspace.needed.patience.stalled {
            // Nothing else would ever free the spool of such a call.
            if isSpooling, call.mayStall { fail(ReadError(.compacted(reader.pin.currentRevision))) }
            return
        }
        if !isSpooling, unsent > 0 {
            isSpooling = true
            let pieceBytes = service.context.limits.reads.copiedBytesMax
            self.reader = SpoolingReader(reader, unsent: unsent, pieceBytes: max(1, pieceBytes), in: space)
        }
        resumeIfUnblocked()
    }

    private func deliver(_ size: Int, from reader: any MessageReader) throws(MVCCError) {
        (self.size, unsent) = (size, size)
        let responder = service.responder
        if case .lookup(let done) = request {
            memory?.resize(to: requestBytes + reader.workingBytes + size)
            collected += try reader.drain()
            guard collected.count == size else { return }
            end()
            return done(.success(collected))
        }
        guard reader.isLastMessage else {
            isSending = true
            responder.countSent(method, size: size)
            return call.send(self)
        }
        finishCall {
            // A copy cannot be taken back, so it is queued only if it can leave by itself.
            if call.fitsWindow(messageOf: size), let message = reader.copiedMessage {
                end()
                responder.respond(call, method, message)
            } else if size > Responder.messageBytesMax {
                end()
                responder.finish(call, method, .answerTooLarge(size))
            } else {
                isSending = true
                responder.respond(call, method, from: self)
            }
        }
        switch request {
        case .range(let query, _): service.noteRead(call, query, pairs: reader.pairCount)
        case .readOnly(let transaction):
            service.noteRead(call, transaction, ranges: reader.listingCount, size: size)
        case .rangeStream, .write, .lookup: break
        }
    }

    /// Lets `body` end the call, and counts its times.
    private func finishCall(_ body: () -> Void) {
        let before = service.responder.answering
        service.responder.answering = times
        body()
        service.responder.answering = before
        if case .range(_, let began) = request { service.countRange(since: began) }
    }

    private func fail(_ error: ReadError) {
        end()
        let responder = service.responder
        switch (request, error) {
        case (_, .failed(let failure)) where isSending: responder.noteFailedRead(failure, for: method)
        case _ where isSending: break
        case (.lookup(let done), _): done(.failure(error))
        // The write has happened, so its client must not take it for refused.
        case (.write, _) where GRPCStatus(error).code != .unknown:
            finishCall { responder.finish(call, method, .requestTimedOut) }
        default: finishCall { responder.finish(call, method, error) }
        }
    }

    private func end() {
        reader.take()?.pin.release()
        memory = nil
        if isPaused { endPause() }
        disk.cancel()
    }

    /// After a failure `fill` is to be called, which tells of it.
    var readyBytes: Int { reader?.readyBytes ?? size }

    func whenReady(_ resume: @escaping () -> Void) {
        becameReady = resume
        guard keepsOnlyPlace else { return }
        setStalled(since: nil)
        resumeIfUnblocked()
    }

    /// Returns 0 when the database fails, or when the client was so slow that some of the answer is
    /// compacted. The stream is then reset, because the size of the message was already sent.
    func fill(_ buffer: UnsafeMutableRawBufferPointer) -> Int {
        guard let reader else { return 0 }
        let count: Int
        do throws(MVCCError) { count = try unsafe reader.drain(into: buffer) } catch {
            fail(ReadError(error))
            return 0
        }
        unsent -= count
        resumeIfUnblocked()
        setStalled(since: isPaused || isSpooling && reader.readyBytes > 0 ? service.requests.now : nil)
        offerMemory()
        return count
    }

    func repeatOnce() -> Bool {
        guard let reader = reader as? AnswerReader else { return false }
        reader.repeatOnce()
        unsent += size
        return true
    }

    func released() {
        (isSending, becameReady) = (false, nil)
        // Only a stream whose chunk was sent whole goes on.
        if reader?.isLastMessage == true || reader?.messageSize != nil { end() }
    }
}
