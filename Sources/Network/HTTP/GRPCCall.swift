import Net
import Scheduling

/// One call of a client: the request, and the methods that answer it.
///
/// The states of the answer:
///
///     silent ──send, begin──▶ streaming ──finish──▶ finished
///       └───────finish (trailers only)──────────────────▲
///     silent, streaming ──reset, connection lost, deadline──▶ finished (the handler is called)
///
/// A call belongs to the thread of its event loop. After it is finished all its methods do nothing, because
/// the application may answer while the client cancels.
package final class GRPCCall: HTTP2Stream {
    /// Nil after the stream has ended.
    private(set) var session: HTTP2ServerSession?
    /// The origin of a call from within the process, which has no stream.
    let inner: GRPCInnerOrigin?
    /// True when the response headers are written or queued.
    private(set) var hasBegun = false
    /// Unique among the calls of this process.
    package let id: UInt64
    /// The place of the path in the application's `GRPCRoutes`; nil for an unknown path.
    package let route: Int?
    /// The time at which the client stops waiting, from its grpc-timeout.
    package let deadline: MonotonicTime?
    /// Receives the events of the call. The application sets it in `GRPCApplication.opened`.
    package var handler: (any GRPCHandler)?

    /// The time at which the request's headers were complete.
    package let began: MonotonicTime
    /// The application stores here where the time of the call went.
    package var times = CallTimes()
    /// If true, the application is told when the answer is sent (`GRPCApplication.sent`).
    package var tellsSent = false
    /// The application sets it when it has the request of a write, which may take effect however the call
    /// ends. The server then ends the call with no status on which clients repeat it.
    package var mayTakeEffect = false
    /// The account of its connection. It stays when the call has ended.
    package let account: ClientAccount?
    /// What its request holds until the log or another member has answered, even if the call ends before.
    package var requestMemory: Reservation?
    package var placeInLog: Reservation?
    /// What its answer holds besides the queued bytes (`reserveAnswer`).
    var answerMemory: Reservation?
    /// The room for a short answer, until the stream ends.
    var shortAnswerMemory: Reservation?
    /// If true, its client may leave a `MessageSource` unread for longer than `HTTPLimits.stallTimeout`.
    package var mayStall = false
    /// Nil until somebody asks for `lastRead`.
    var progress: SocketProgress?
    /// Nil unless messages wait for the handler.
    var backlog: InputBacklog?
    /// True while its messages wait because the connection had too much unread when the call began.
    var awaitsRoom = false
    /// Set if the request is plain HTTP and not a call.
    var page: HTTP2Page?
    /// The reason of the end, set before `GRPCHandler.cancelled` is called.
    package internal(set) var endReason: EndReason?
    /// The status that is to be written as trailers.
    var status: GRPCStatus?
    /// `:status` of an answer without messages.
    var httpStatus = 200
    /// The client has said how long its request is.
    let announcesLength: Bool
    /// The answer is whole, and ends when the request does; at the latest then.
    var endsAtLatest: MonotonicTime?
    /// Set if the call was answered while the client still sends. At this time the stream is reset if the
    /// client has not ended it.
    var readsOnUntil: MonotonicTime?
    private let unknownPath: [UInt8]
    private let metadataBlock: MetadataBlock

    init(
        session: HTTP2ServerSession, streamID: Int32, request: RequestHeaders, metadata: MetadataBlock,
        deadline: MonotonicTime?
    ) {
        self.session = session
        inner = nil
        account = session.account
        began = session.now
        self.deadline = deadline
        id = session.number.id(ofCall: UInt32(bitPattern: streamID))
        route = request.route
        unknownPath = request.unknownPath
        announcesLength = request.announcesLength
        metadataBlock = metadata
        super.init(
            streamID: streamID,
            assembler: MessageAssembler(isCompressionNegotiated: request.encoding == .gzip))
    }

    /// A call from within the process (`GRPCInnerCalls`).
    init(_ origin: GRPCInnerOrigin, id: UInt64, route: Int, metadata: MetadataBlock) {
        inner = origin
        account = origin.account
        began = .now()
        self.id = id
        self.route = route
        deadline = nil
        unknownPath = []
        announcesLength = false
        metadataBlock = metadata
        super.init(streamID: 0, assembler: MessageAssembler(isCompressionNegotiated: false))
    }

    /// The request's path, as sent.
    package var path: String {
        if let route, let session { return session.configuration.routes.paths[route] }
        return String(decoding: unknownPath, as: UTF8.self)
    }

    /// The status that grpc-go returns for an unknown path.
    package var unknownMethodStatus: GRPCStatus {
        session?.configuration.routes.status(unknown: path) ?? GRPCStatus(.unimplemented)
    }

    /// The first value of a metadata key, which must be lower case and one of
    /// `HTTPConfiguration.metadataKeys`.
    package func metadata(_ key: StaticString) -> [UInt8]? { metadataBlock.value(key) }

    /// The same for all calls of one connection, and for all calls from within the process on one loop.
    package var connectionNumber: UInt64 { id >> 32 }

    /// The address of the client.
    package var peer: String { session?.peerDescription ?? account?.remote ?? inner?.peer.description ?? "" }

    /// The address of this end of the connection, as long as the connection is open.
    package var localAddress: SocketAddress? { session?.localAddress }

    /// Whether the call comes from within the process (`GRPCInnerCalls`), so that no connection carries the
    /// answer.
    package var isInner: Bool { inner != nil }

    /// The common name of the client's certificate, if the server required one.
    package var peerCommonName: [UInt8]? { session?.peerCommonName ?? inner?.commonName }

    /// The time at which the present pass of the event loop began.
    package var passBegan: MonotonicTime {
        // As in `send`, the session is not released during this call.
        guard let session = unsafe session.map(Unmanaged.passUnretained) else { return .now() }
        return unsafe session._withUnsafeGuaranteedRef { $0.now }
    }

    /// Sends the response headers before the first message. Clients of Watch wait for them.
    package func begin() {
        guard isOpen, !hasBegun else { return }
        hasBegun = true
        session?.begin(self)
    }

    /// Queues one message.
    package func send(_ message: consuming [UInt8]) {
        guard isOpen else { return }
        let count = message.count
        outbound.append(message)
        // The session holds the stream and is not released during this call, so no reference needs to be
        // counted.
        guard let session = unsafe session.map(Unmanaged.passUnretained) else { return tellInner() }
        unsafe session._withUnsafeGuaranteedRef { $0.queued(self, bytes: count) }
    }

    /// Queues one message of `size` bytes, which `fill` writes into new memory.
    package func send(size: Int, fill: (UnsafeMutableRawBufferPointer) -> Void) {
        guard isOpen else { return }
        send(
            unsafe [UInt8](unsafeUninitializedCapacity: size) { buffer, count in
                unsafe fill(UnsafeMutableRawBufferPointer(buffer))
                count = size
            })
    }

    /// Queues one message whose bytes are produced when the client reads them.
    package func send(_ source: any MessageSource) {
        guard isOpen else { return source.released() }
        outbound.append(source)
        if let session { session.queued(self, bytes: 0) } else { tellInner() }
    }

    /// Queues the first bytes of a message of `size` bytes. All others have to follow by `send(part:)` before
    /// the next message. `textSize` is the sum of `textSize(ofElements:)` over these parts. Without it a
    /// reader that needs the size of the text holds all parts.
    package func send(beginning bytes: [UInt8], ofMessage size: Int, textSize: Int? = nil) {
        guard isOpen else { return }
        inner?.reader?.expectParts(textSize: textSize)
        outbound.append(beginning: bytes, ofMessage: size)
        guard let session else { return tellInner() }
        session.queued(self, bytes: OutboundMessages.prefixBytes + bytes.count)
    }

    /// The size of some elements of a list in an answer, as its client gets them; 0 for a client of gRPC.
    package func textSize(ofElements bytes: [UInt8]) -> Int {
        inner?.reader?.textSize(ofElements: bytes) ?? 0
    }

    /// Queues the next bytes of the message that was begun. They are not copied until they are written.
    package func send(part bytes: [UInt8]) {
        guard isOpen else { return }
        outbound.append(part: bytes)
        if let session { session.queued(self, bytes: bytes.count) } else { tellInner() }
    }

    /// The bytes in memory that all calls of the connection have queued.
    package var queuedBytesOfConnection: Int {
        // As in `send`, the session is not released during this call.
        guard let session = unsafe session.map(Unmanaged.passUnretained) else { return 0 }
        return unsafe session._withUnsafeGuaranteedRef { $0.unsentBytes }
    }

    /// Has `GRPCHandler.drained` called for a queue that is not empty, even if it never was long.
    package func expectDrained() { isAboveLowWater = true }

    /// Whether the client of a stream has left so much unread, beyond `allowance`, that its further requests
    /// have to wait. There is no allowance while the budget is used up.
    package func hasTooMuchUnread(beyond allowance: Int = 64 * 1024) -> Bool {
        if mustDrain() { return true }
        let unread = queuedBytes - allowance
        guard unread > 0 else { return false }
        if unread >= HTTPLimits.unreadAnswerBytesMax { return true }
        return session.map { $0.unsentBytes >= $0.limits.unsentBytesMax } ?? false
    }

    /// Ends the call after the queued messages. An error without any message before it is sent as trailers
    /// only.
    package func finish(_ status: GRPCStatus = .ok) {
        guard isOpen else { return }
        handler = nil
        isOpen = false
        dropBacklog()
        if outbound.sourceCount == 0 { answerMemory = nil }
        if let session { return session.finish(self, status) }
        self.status = status
        tellInner()
    }

    /// Ends a call that has just been opened with REFUSED_STREAM, by which its client knows that it has not
    /// run.
    package func refuse() {
        (handler, isOpen) = (nil, false)
        session?.reset(self, .refusedStream)
    }

    /// Stops the events for the reader of a call from within the process.
    func forgetReader() { inner?.reader = nil }

    private func tellInner() {
        if outbound.byteCount >= HTTPLimits.innerLowWaterBytes { isAboveLowWater = true }
        inner?.unread?.resize(to: outbound.heldBytes)
        inner?.reader?.spoke(self)
    }

    // Events from the session.

    override func received(_ message: borrowing RawSpan) { offer(message) }

    override func drained() {
        handler?.drained(self)
        resumeInput()
    }

    /// Ends the call with an error of the server and calls the handler.
    override func abort(_ status: GRPCStatus) {
        if status == .tooManyUnfinishedBytes { session?.retire(at: .unfinishedRequests) }
        abort(status, because: status.code == .cancelled ? .cancelledByClient : .malformed)
    }

    func endAtDeadline() {
        abort(mayTakeEffect ? .requestTimedOut : .deadlineExceeded, because: .deadlinePassed)
    }

    private func abort(_ status: GRPCStatus, because reason: EndReason) {
        let handler = handler
        endReason = reason
        finish(status)
        handler?.cancelled(self)
    }

    /// Called when the stream has ended. Calls the handler if the call was not finished before.
    func ended(_ reason: EndReason) {
        endReason = endReason ?? reason
        page.take()?.ended()
        let handler = handler
        self.handler = nil
        isOpen = false
        dropBacklog()
        answerMemory = nil
        shortAnswerMemory = nil
        handler?.cancelled(self)
        if !isLocalClosed { session?.tellSent(self) }
        session = nil
    }
}
