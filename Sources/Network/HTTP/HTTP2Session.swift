import HPACK
import Net

/// One side of an HTTP/2 connection (RFC 9113). It converts received bytes to messages and messages to bytes,
/// and uses no socket and no clock. `HTTP2ServerSession` and `HTTP2ClientSession` contain what differs
/// between the two sides.
///
///     receive(bytes) ─▶ frames ─▶ header blocks, DATA ─▶ methods of a stream
///     produce(into:) ◀─ `control`, then the streams of `ready` ◀─ a stream's `outbound`
///
/// The connection asks for output. The bytes of a stream leave its queue only when the connection has room
/// for a write and the flow-control windows of the other side allow it. DATA is written directly from the
/// queue into the write buffer of the connection, so each message is copied once.
///
/// Invariants:
/// 1. `streams[stream.position] === stream` for every stream with `isListed`; `table` contains those that
///    have a number.
/// 2. `partialBytes` and `unsentBytes` are the sums of what all streams hold.
/// 3. A listed stream that can write now is in `ready`. A stream that only the connection's window holds back
///    is in `blocked`. So there is nothing to write while `hasOutput` is false.
/// 4. `control` is empty when a stream writes, so header blocks are written in the order in which they were
///    encoded.
@safe package class HTTP2Session {
    // These properties are used for every message, so they lie next to each other. With one message for each
    // of many clients none of them is in the processor's caches.
    private(set) final var host: (any SessionHost)?
    final var unsentBytes = 0
    /// The bytes of DATA that the other side accepts now on this connection.
    final var sendWindow = 65_535
    final var ready = HTTP2StreamQueue()
    final var output = OutputCursor()
    final var control = ControlQueue()
    /// True after an error of the connection. Nothing is written after its GOAWAY.
    private(set) final var isTerminated = false
    final var drained: [HTTP2Stream] = []
    /// See `ByteMachine`.
    package final internal(set) var isSilent = false
    /// The stream that was looked up last. Its HEADERS, DATA and trailers usually follow one another.
    private final var recent: HTTP2Stream?
    final var keepalive: Keepalive
    final var table = HTTP2StreamTable()
    final var streams: [HTTP2Stream] = []
    final var partialBytes = 0
    final var encoder = HeaderEncoder()
    /// Streams with DATA that wait only for the window of the connection.
    final var blocked = HTTP2StreamQueue()
    final var input = HTTP2Input()
    final var decoder = HeaderDecoder()
    /// The bytes of DATA received since the last WINDOW_UPDATE for the connection.
    final var receivedBytes = 0
    /// While this is not nil, the window of the connection is not given back, and the number adds up.
    final var withheldBytes: Int?
    /// The window that a new stream has for bytes of this side.
    final var initialSendWindow = 65_535
    /// The window that a stream has for bytes of the other side.
    final var streamWindowBytes: Int
    /// The same while the connection is not held back. It never shrinks.
    final var fullStreamWindowBytes: Int
    final var receiveWindow: ReceiveWindow
    /// The number of acknowledgements that were added to `control` since it was last empty.
    final var unsentAcknowledgements = 0
    /// The highest number of a stream that the other side has begun.
    final var lastPeerStreamID: Int32 = 0
    /// True after the first SETTINGS of the other side.
    final var isGreeted = false
    /// True if no more streams can begin on this connection.
    final var hasGoneAway = false
    final let limits: HTTPLimits
    /// The reason for which this side ends the connection.
    final var endReason: EndReason?

    /// Queues these SETTINGS and a WINDOW_UPDATE for the connection as the first output.
    init(limits: HTTPLimits, host: any SessionHost, settings: [(HTTP2Setting, UInt32)]) {
        self.limits = limits
        self.host = host
        streamWindowBytes = Int(limits.windowBytes)
        fullStreamWindowBytes = streamWindowBytes
        receiveWindow = ReceiveWindow(size: streamWindowBytes, now: host.now)
        keepalive = Keepalive(now: host.now)
        greet(settings)
    }

    final var peerDescription: String { host?.peerDescription ?? "" }
    final var peerCommonName: [UInt8]? { host?.peerCommonName }
    final var localAddress: SocketAddress? { host?.localAddress }

    /// The bytes that this side sends before its SETTINGS.
    var preface: [UInt8] { [] }

    private func greet(_ settings: [(HTTP2Setting, UInt32)]) {
        control.append(preface)
        control.append(HTTP2FrameHead(length: 6 * settings.count, .settings, 0))
        for (setting, value) in settings {
            control.append(setting.rawValue)
            control.append(value)
        }
        appendWindowUpdate(0, Int(limits.windowBytes) - 65_535)
        requestFlush()
        if let host, limits.sendsPings { host.wake(at: host.now + limits.keepaliveInterval) }
    }

    final func requestFlush() {
        // `host` is nil during the call, so that no reference is counted.
        guard let host = host.take() else { return }
        host.requestFlush()
        self.host = consume host
    }

    /// Asks for a flush if there is output, and for the end of the connection if nothing more can be received
    /// or sent.
    final func settle() {
        if hasOutput { requestFlush() } else if !isAlive { host?.closeWhenFlushed() }
    }

    /// True if there is output that the windows of the other side allow.
    final var hasOutput: Bool { !ready.isEmpty || !control.isEmpty || sendWindow > 0 && !blocked.isEmpty }

    /// True while messages may still be received or sent.
    final var isAlive: Bool { !isTerminated && (!hasGoneAway || !streams.isEmpty) }

    /// True while received bytes are still processed.
    final var isListening: Bool { !isTerminated && host != nil }

    /// Ends the connection because of an error. Only GOAWAY with this code is written after that.
    final func terminate(_ code: HTTP2ErrorCode) {
        if isTerminated { return }
        appendGoAway(lastPeerStreamID, code)
        endReason = endReason ?? (code == .enhanceYourCalm ? .clientTooBusy : .malformed)
        isTerminated = true
        ready.removeAll()
        blocked.removeAll()
        for stream in streams { stream.isReady = false }
        requestFlush()
    }

    /// Called when the connection has ended. Ends all open streams.
    package final func closed() {
        let ended = streams
        streams = []
        table.removeAll()
        ready.removeAll()
        blocked.removeAll()
        input.dataStream = nil
        recent = nil
        host = nil
        for stream in ended { end(stream, nil) }
        partialBytes = 0
        unsentBytes = 0
        connectionEnded()
    }

    // Streams.

    final func stream(_ streamID: Int32) -> HTTP2Stream? {
        if let recent, recent.streamID == streamID { return recent }
        guard let found = table.find(streamID) else { return nil }
        recent = found
        return found
    }

    /// Adds the stream to `streams`, where it stays until it is closed.
    final func list(_ stream: HTTP2Stream) {
        stream.position = streams.count
        stream.isListed = true
        streams.append(stream)
        if stream.streamID != 0 { number(stream) }
    }

    /// Has to be called when the stream has its number.
    final func number(_ stream: HTTP2Stream) {
        stream.sendWindow = initialSendWindow
        table.insert(stream)
        recent = stream
    }

    /// Adds the stream to `ready`, because it has something to write.
    final func beginsToSpeak(_ stream: HTTP2Stream) {
        if stream.isReady || !stream.isListed || isTerminated { return }
        stream.isReady = true
        ready.append(stream)
    }

    /// Removes the stream after both sides have ended it (`code` is `noError`) or one side has reset it.
    final func close(_ stream: HTTP2Stream, _ code: HTTP2ErrorCode?) {
        guard stream.isListed else { return }
        if recent === stream { recent = nil }
        if stream.streamID != 0 { table.remove(stream.streamID) }
        let last = streams.removeLast()
        if last !== stream {
            last.position = stream.position
            streams[stream.position] = last
        }
        end(stream, code)
        if stream.isReady || stream.isBlocked { forgetClosed() }
    }

    /// Removes closed streams from the queues when many have accumulated. They are not removed otherwise
    /// while the other side does not read or its window is 0.
    private func forgetClosed() {
        let countMax = 2 * streams.count + 64
        if ready.count > countMax { ready.removeClosed() }
        if blocked.count > countMax { blocked.removeClosed() }
    }

    /// Releases what the stream holds and reports its end.
    private func end(_ stream: HTTP2Stream, _ code: HTTP2ErrorCode?) {
        dropOutput(stream)
        dropInput(stream)
        stream.isListed = false
        ended(stream, code)
    }

    /// Drops the received part of an unfinished message.
    final func dropInput(_ stream: HTTP2Stream) {
        partialBytes -= stream.assembler.heldBytes
        stream.assembler.removeAll()
        if stream.claim != nil { messageEnded(stream) }
    }

    /// Drops the output that the stream has queued.
    final func dropOutput(_ stream: HTTP2Stream) {
        unsentBytes -= stream.outbound.heldBytes
        stream.outbound.removeAll()
    }

    /// Resets a stream. RST_STREAM is written at the next flush in place of the queued output.
    final func reset(_ stream: HTTP2Stream, _ code: HTTP2ErrorCode) {
        guard stream.isListed, stream.resetCode == nil else { return }
        stream.resetCode = code
        beginsToSpeak(stream)
        requestFlush()
    }

    /// Resets a stream because of a mistake of the other side.
    final func resetForMistake(_ stream: HTTP2Stream, _ code: HTTP2ErrorCode) throws(HTTP2ConnectionError) {
        reset(stream, code)
        try causedReset()
    }

    /// Has to be called when END_STREAM was received.
    final func endInput(_ stream: HTTP2Stream) {
        stream.isRemoteClosed = true
        inputEnded(stream)
        if stream.isLocalClosed { close(stream, .noError) }
    }

    // Methods that the two sides override. By default they do nothing.

    /// Called with a whole header block. It must be decoded even if its stream no longer exists, because it
    /// changes the state of the decoder.
    func receivedHeaders(
        _ streamID: Int32, _ block: UnsafeRawBufferPointer, endsStream: Bool
    ) throws(HTTP2ConnectionError) {}

    /// Called after `count` received bytes were processed, and after `count` bytes were produced.
    func didReceive(_ count: Int) {}
    func didProduce(_ count: Int) {}

    /// Returns by how many bytes the window of the connection may exceed its initial size now.
    func claimWindowGrowth() -> Int { Int(limits.windowBytes) * (limits.windowFactorMax - 1) }

    /// Called when a stream has received a part of a message that is not whole yet.
    func messageGrew(_ stream: HTTP2Stream) {}

    /// Called when a message with a `RequestClaim` is whole or dropped.
    func messageEnded(_ stream: HTTP2Stream) {}

    /// Called when the connection and all its streams have ended.
    func connectionEnded() {}

    /// Called with the next bytes of the body of a plain request.
    func receivedBody(_ stream: HTTP2Stream, _ chunk: UnsafeRawBufferPointer) {}

    /// Called when all queued bytes of a plain request's answer are written, but the answer is not complete.
    func refill(_ stream: HTTP2Stream) {}

    /// Called after the other side has ended the stream with DATA or trailers, and all of its messages were
    /// delivered.
    func inputEnded(_ stream: HTTP2Stream) {}

    /// Called with a value of SETTINGS that only one of the two sides uses.
    func received(_ setting: HTTP2Setting, _ value: UInt32) throws(HTTP2ConnectionError) {}

    /// Called when the first SETTINGS are received.
    func greeted() {}

    /// True if the other side has begun the stream too recently to have waited for an answer.
    func hasJustBegun(_ stream: HTTP2Stream) -> Bool { false }

    /// Called when the other side has reset such a stream, or caused a reset by a mistake.
    func causedReset() throws(HTTP2ConnectionError) {}

    /// Called when a ping was received. `mark` is its first byte.
    func receivedPing(isAcknowledgement: Bool, _ mark: UInt8) {}

    /// Called when GOAWAY was received. Streams of this side with higher numbers than `last` were not
    /// processed.
    func receivedGoAway(last: Int32) { hasGoneAway = true }

    /// True if the stream was never begun. A frame for it is then an error (RFC 9113 section 5.1, idle).
    func isIdle(_ streamID: Int32) -> Bool { true }

    /// Writes the first HEADERS of the stream. Returns false if they have to wait.
    func writeHead(_ stream: HTTP2Stream) -> Bool { true }

    /// Called when all queued messages are written. Writes the end of this side of the stream.
    func writeEnd(_ stream: HTTP2Stream) {}

    /// Called when this side of the stream has ended before the other one.
    func outputEndedFirst(_ stream: HTTP2Stream) {}

    /// True if the last frame of DATA has END_STREAM. False if trailers follow.
    var endsWithData: Bool { false }

    /// Called when the stream has ended, with the code of its reset, or with nil if the connection is lost.
    func ended(_ stream: HTTP2Stream, _ code: HTTP2ErrorCode?) {}

    /// True if a keepalive ping may be sent now. A client sends none without a call, because many servers
    /// count those as a mistake.
    var mayPing: Bool { true }

    /// Applies the time limits of a stream. Returns when this has to be done again.
    ///
    func review(_ stream: HTTP2Stream, _ now: MonotonicTime) -> MonotonicTime? { nil }
}
