import HPACK
import Net

/// Writes the answers of calls.
extension HTTP2ServerSession {
    static let responseHeaders = HeaderList([(":status", "200"), ("content-type", "application/grpc")])
    static let okTrailers = HeaderList([("grpc-status", "0")])

    /// Has to be called when the response begins. Its headers are sent with the next write.
    func begin(_ call: GRPCCall) {
        call.owesHead = true
        resume(call)
    }

    /// Has to be called when a message was queued. Begins the response if that has not happened.
    func queued(_ call: GRPCCall, bytes: Int) {
        count(call, bytes: bytes)
        countUnsent(beyond: Self.uncountedBytesMax)
        if call.hasBegun { resume(call) } else { call.begin() }
    }

    /// Sends the status after the queued messages.
    func finish(_ call: GRPCCall, _ status: GRPCStatus) {
        call.status = status
        complete(call)
    }

    /// Nothing is added to the answer any more: it ends behind what is queued.
    ///
    /// Where the request has said how long it is, the answer ends behind the request, too. Else curl would
    /// wait for ever for what it has already, or forget it.
    func complete(_ call: GRPCCall) {
        guard let host, call.announcesLength, !call.isRemoteClosed, !input.isLast(of: call) else {
            return endOutput(call)
        }
        dropInput(call)
        let latest = host.now + limits.readOnTime
        call.endsAtLatest = latest
        host.wake(at: latest)
    }

    func endOutput(_ call: GRPCCall) {
        call.isOutputWhole = true
        resume(call)
    }

    /// Writes the status as trailers, or as a response of one header block if no response has begun.
    func writeStatus(_ call: GRPCCall) {
        let status = call.status ?? GRPCStatus(.unknown)
        if !call.hasBegun {
            writeHeaders(call.streamID, Self.fields(call.httpStatus, status), endsStream: true)
        } else if status == .ok {
            writeHeaders(call.streamID, Self.okTrailers, endsStream: true)
        } else {
            writeHeaders(call.streamID, Self.fields(status), endsStream: true)
        }
        tellSent(call)
    }

    /// Called when the answer of a call is written, or when its stream has ended before.
    func tellSent(_ call: GRPCCall) {
        let time = now.nanoseconds - call.began.nanoseconds
        guard call.tellsSent || time > limits.slowAnswerNanoseconds else { return }
        call.tellsSent = false
        application.sent(call)
    }

    /// Answers a request without passing it to the application.
    func refuse(_ call: GRPCCall, _ httpStatus: Int, _ status: GRPCStatus, hasEnded: Bool) {
        call.isOpen = false
        call.httpStatus = httpStatus
        call.status = status
        if hasEnded { return writeStatus(call) }
        list(call)
        complete(call)
    }

    private static func fields(_ httpStatus: Int, _ status: GRPCStatus) -> [(String, [UInt8])] {
        [(":status", Array(String(httpStatus).utf8)), ("content-type", Array("application/grpc".utf8))]
            + fields(status)
    }

    private static func fields(_ status: GRPCStatus) -> [(String, [UInt8])] {
        let code = ("grpc-status", Array(String(status.code.rawValue).utf8))
        let message = status.encodedMessage
        return message.isEmpty ? [code] : [code, ("grpc-message", message)]
    }
}
