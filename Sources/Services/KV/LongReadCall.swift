import EtcdAPI
import HTTP
import MVCC
import Net
import Store

/// A call whose answer is read in turns (`ReadTurns`). It stays open while the answer is measured. Then it is
/// finished with this as its message, which takes more turns whenever the client has taken what was ready.
final class LongReadCall: ReadTask, MessageSource {
    enum Request {
        /// `since` is when the loop took it up.
        case range(RangeQuery, since: MonotonicTime)
        case readOnly(ReadOnlyTransaction)
        /// A Txn or DeleteRange that is applied.
        case write(Method)
    }

    private enum State {
        case measuring(LongRead)
        case sending(LongBody)
        /// Sent, given up or failed.
        case over
    }

    private let call: GRPCCall
    private let service: KVService
    private let request: Request
    private let times: AnswerTimes
    private let pin: ReadPin
    private var state: State
    /// True while it has no turns because of its client.
    private var isWaiting = false
    private var resume: (() -> Void)?
    private(set) var size = 0

    init(_ service: KVService, _ call: GRPCCall, _ request: Request, _ read: LongRead) {
        self.service = service
        self.call = call
        self.request = request
        times = service.responder.answering
        pin = read.pin
        state = .measuring(read)
    }

    var connection: UInt64 { call.connectionNumber }
    var account: ClientAccount? { call.account }

    private var method: Method {
        switch request {
        case .range: .range
        case .readOnly: .txn
        case .write(let method): method
        }
    }

    func advance(_ work: inout Int) -> Bool {
        switch state {
        case .measuring(let read):
            if call.isOpen { measure(read, &work) } else { released() }
        case .sending(let body):
            do throws(MVCCError) { try body.prepare(&work) } catch { fail(error) }
            if readyBytes > 0 { resume.take()?() }
            guard !body.canPrepare else { break }
            setWaiting(true)
            return false
        case .over: break
        }
        if case .over = state { return false }
        return true
    }

    private func measure(_ read: LongRead, _ work: inout Int) {
        do throws(ReadError) {
            try read.measure(&work)
            if read.isMeasured { finish { respond(read) } }
        } catch {
            released()
            finish {
                // The write has happened, so its client must not take it for refused.
                if case .write = request, error == .refused(.compacted) {
                    service.responder.finish(call, method, .requestTimedOut)
                } else {
                    service.responder.finish(call, method, error)
                }
            }
        }
    }

    /// Lets `body` end the call, and counts its times.
    private func finish(_ body: () -> Void) {
        service.responder.answering = times
        body()
        service.responder.answering = AnswerTimes()
        if case .range(_, let began) = request { service.countRange(since: began) }
    }

    private func respond(_ read: LongRead) {
        let responder = service.responder
        responder.refreshTerm()
        let body = read.body(header: responder.responses.begin(revision: read.revision))
        size = body.size
        if let message = body.bytes {
            released()
            responder.respond(call, method, message)
        } else if size > Responder.messageBytesMax {
            released()
            responder.finish(call, method, .answerTooLarge(size))
        } else {
            state = .sending(body)
            responder.respond(call, method, from: self)
        }
        switch request {
        case .range(let query, _): service.noteRead(call, query, pairs: read.pairCount)
        case .readOnly(let transaction):
            service.noteRead(call, transaction, ranges: read.listingCount, size: size)
        case .write: break
        }
    }

    func end(_ status: GRPCStatus) {
        guard call.isOpen else { return }
        released()
        if case .write = request { return service.responder.finish(call, method, .requestTimedOut) }
        service.responder.finish(call, method, status)
    }

    private func setWaiting(_ isWaiting: Bool) {
        self.isWaiting = isWaiting
        pin.setWaiting(isWaiting)
    }

    /// After a failure `fill` is to be called, which tells of it.
    var readyBytes: Int { if case .sending(let body) = state { body.readyBytes } else { size } }

    func whenReady(_ resume: @escaping () -> Void) { self.resume = resume }

    /// Returns 0 when the database fails, or when the client was so slow that some of the answer is
    /// compacted. The stream is then reset, because the size of the message was already sent.
    func fill(_ buffer: UnsafeMutableRawBufferPointer) -> Int {
        guard case .sending(let body) = state else { return 0 }
        do throws(MVCCError) {
            let count = try unsafe body.fill(buffer)
            if isWaiting, body.canPrepare {
                setWaiting(false)
                service.turns.add(self)
            }
            return count
        } catch {
            fail(error)
            return 0
        }
    }

    private func fail(_ error: MVCCError) {
        if StoreError(error) == nil { service.responder.noteFailedRead(error, for: method) }
        released()
    }

    func released() {
        state = .over
        pin.release()
    }
}
