/// Answers the gRPC calls of one event loop. All its methods are called on the thread of that loop.
package protocol GRPCApplication: AnyObject {
    /// Called when the headers of a call are complete, and its method, content-type, grpc-timeout and
    /// grpc-encoding are valid. The application sets `call.handler`, or finishes the call at once, with
    /// `call.unknownMethodStatus` if `call.route` is nil.
    func opened(_ call: GRPCCall)
    /// Called when the answer of a call was written to the connection, or can no longer be written. It is
    /// called only if the call has `tellsSent`, or if this took longer than `HTTPLimits.slowAnswerTime`.
    func sent(_ call: GRPCCall)
    /// While this is false, a connection of HTTP/2 gets no SETTINGS before its first request. Clients of gRPC
    /// wait for them, and use their other endpoints meanwhile. Clients of pages do not wait, and are served.
    var takesNewClients: Bool { get }
    /// Counts what each client costs, and has the memory for their requests. Without it nobody is held back.
    var clients: ClientLedger? { get }
    /// Has another thread do `work` for a call, and then calls `then` on this one, unless the call has ended.
    /// `bytes` is the memory that `work` holds. If there is too much work, the call is finished, or `refused`
    /// is called, which a stream needs because its handler must end it. By default the work is done at once.
    func offload<Value: Sendable>(
        for call: GRPCCall, holding bytes: Int, refused: ((GRPCStatus) -> Void)?,
        _ work: @escaping @Sendable () -> Value, then: @escaping (Value) -> Void)
}

extension GRPCApplication {
    package func sent(_ call: GRPCCall) {}
    package var takesNewClients: Bool { true }
    package var clients: ClientLedger? { nil }
    package func offload<Value: Sendable>(
        for call: GRPCCall, holding bytes: Int, refused: ((GRPCStatus) -> Void)?,
        _ work: @escaping @Sendable () -> Value, then: @escaping (Value) -> Void
    ) { then(work()) }
}

/// Receives the events of one call. After `finish` it receives no more.
package protocol GRPCHandler: AnyObject {
    /// Asked before each message. After false the messages wait, and flow control holds the client back. It
    /// is asked again after `drained`, and when the application calls `GRPCCall.resumeInput`.
    func acceptsMessage(_ call: GRPCCall) -> Bool
    /// Called with one whole message, decompressed. The bytes lie in the network buffer and are valid during
    /// this call only.
    func message(_ call: GRPCCall, _ bytes: borrowing RawSpan)
    /// Called when the client will send no more messages. For a call that was answered earlier this may never
    /// happen.
    func halfClosed(_ call: GRPCCall)
    /// Called when the client has reset the call, the connection is lost, the deadline has passed, or the
    /// client reads too slowly. The call is closed already, so that `finish` and `send` do nothing. This is
    /// the last event.
    func cancelled(_ call: GRPCCall)
    /// Called when `call.queuedBytes` has fallen below `HTTPLimits.lowWaterBytes` after it was at or above
    /// that. The application can send more now.
    func drained(_ call: GRPCCall)
}

extension GRPCHandler {
    package func acceptsMessage(_ call: GRPCCall) -> Bool { true }
    package func halfClosed(_ call: GRPCCall) {}
    package func drained(_ call: GRPCCall) {}
}

/// A message of known size. Its bytes are produced when the client's flow-control window has room for them.
package protocol MessageSource: AnyObject {
    /// The size of the whole message without gRPC's prefix. It is below 2^32 and must not change after
    /// `send`.
    var size: Int { get }
    /// Writes the next bytes of the message to the start of `buffer` and returns how many. `buffer` is not
    /// empty and does not reach beyond the end of the message. Fewer bytes than it holds are allowed. 0 means
    /// that the source has failed, and the stream is reset with INTERNAL_ERROR.
    func fill(_ buffer: UnsafeMutableRawBufferPointer) -> Int
    /// Called once, when all bytes were read or the call has ended before that. The source releases what it
    /// holds, such as a view of the database.
    func released()
    /// The number of bytes that `fill` can write now. It is not asked for more.
    var readyBytes: Int { get }
    /// Called while `readyBytes` is 0. The source calls `resume` once, when it has more or has failed.
    func whenReady(_ resume: @escaping () -> Void)
    /// Makes the source begin again after its last byte, once, for a reader that has to measure the message
    /// in another form. It may be called only before the first `fill`. Returns false if the source cannot.
    func repeatOnce() -> Bool
}

extension MessageSource {
    package func repeatOnce() -> Bool { false }
    package var readyBytes: Int { size }
    package func whenReady(_ resume: @escaping () -> Void) {}
}
