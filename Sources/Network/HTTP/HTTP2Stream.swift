import Net

/// The state of one call that the server and the client side of an HTTP/2 connection share: the stream, and
/// its messages in both directions.
///
/// A session holds a stream until both sides have ended it or one side has reset it. The subclasses for the
/// two sides override the methods that receive its events.
package class HTTP2Stream {
    /// The number of the stream: odd and ascending. On the client side it is 0 until the request is written.
    final var streamID: Int32
    /// True until the call is finished by either side.
    package final internal(set) var isOpen = true
    /// True until the first HEADERS of this side are written.
    final var owesHead = false
    /// True if no more messages will be added to `outbound`.
    final var isOutputWhole = false
    /// True after this side has written END_STREAM.
    final var isLocalClosed = false
    /// True after END_STREAM was received.
    final var isRemoteClosed = false
    /// True while the stream is in `HTTP2Session.ready`.
    final var isReady = false
    /// True while the stream is in `HTTP2Session.blocked`.
    final var isBlocked = false
    /// True from the time when the queue reached `HTTPLimits.lowWaterBytes` until `drained` is called.
    final var isAboveLowWater = false
    /// True while the session holds the stream and includes it in its sums.
    final var isListed = false
    /// True for a plain HTTP request. Its bytes are not gRPC messages, and its answer is produced piece by
    /// piece.
    final var isPage = false
    /// If set, only RST_STREAM with this code is still to be written.
    final var resetCode: HTTP2ErrorCode?
    /// The bytes of DATA that the other side accepts now. It is negative if the other side has reduced its
    /// window.
    final var sendWindow = 0
    /// The bytes of DATA received since the last WINDOW_UPDATE for this stream. It is negative if the
    /// stream was given more than a window.
    final var receivedBytes = 0
    /// While true, no WINDOW_UPDATE is sent, because the application still has enough input to process.
    final var isInputPaused = false
    /// While true, none is sent either, because its message waits for memory.
    final var holdsInput: Bool { claim?.state == .waiting }
    final var claim: RequestClaim?
    final var outbound = OutboundMessages()
    final var assembler: MessageAssembler
    /// The message that is being delivered, if it came in several chunks.
    final var gathered: [UInt8]?
    /// The time at which the other side last accepted bytes of a message source.
    final var lastProgress = MonotonicTime(nanoseconds: 0)
    /// The index of the stream in `HTTP2Session.streams`.
    final var position = 0

    init(streamID: Int32, assembler: MessageAssembler) {
        self.streamID = streamID
        self.assembler = assembler
    }

    /// The bytes that were queued by `send` and not written yet. The application uses it to detect slow
    /// readers.
    package final var queuedBytes: Int { outbound.byteCount }
    /// The number of messages that were queued and not written completely.
    package final var queuedMessages: Int { outbound.count }

    /// Called with one whole message, decompressed.
    func received(_ message: borrowing RawSpan) {}

    /// Called when the queue has fallen below `HTTPLimits.lowWaterBytes` after it was at or above that.
    func drained() {}

    /// Called when the other side has sent malformed messages or exceeded a limit. The call ends with this
    /// status.
    func abort(_ status: GRPCStatus) {}
}
