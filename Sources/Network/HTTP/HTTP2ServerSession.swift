import HPACK
import Net
import Scheduling

/// The server side of one HTTP/2 connection. It turns requests into calls and writes their answers.
@safe package final class HTTP2ServerSession: HTTP2Session {
    /// The first byte of the ping that follows the first GOAWAY of `drain`.
    private static let drainPing: UInt8 = 0
    /// Header blocks beyond this size are not kept for comparison with the next one.
    private static let repeatedBlockBytesMax = 256
    /// After a read or write of this size the clock is read, to charge the client for it.
    private static let timedBytesMin = 4096
    /// A reset counts against `HTTPLimits.resetsPerSecond` if it comes within this time of the headers.
    private static let rapidResetTime: Duration = .milliseconds(10)

    let number = SessionNumber()
    let configuration: HTTPConfiguration
    let application: any GRPCApplication
    /// Nil if the application does not count by client.
    package let account: ClientAccount?
    var memory = SessionMemory()
    /// The memory of `unsentBytes`.
    private var unsent: Reservation?
    /// When the client last took `timedBytesMin` bytes at once, which answers to pings do not reach.
    private(set) var lastProgress: MonotonicTime
    /// Set while calls wait until the client has read (`GRPCCall.awaitsRoom`): when their wait ends.
    private var roomDeadline: MonotonicTime?
    let headers: RequestHeaders
    /// Answers requests that are no calls. If it is nil, they are refused.
    private let pages: HTTP2Pages?
    /// The header block that `headers` were read from, and `decoder.tableChanges` after it. While that number
    /// is the same, the same bytes have the same meaning and need no decoding. Clients send many equal
    /// blocks.
    private var lastBlock: [UInt8] = []
    private var lastTableChanges = -1
    /// The metadata of the last call. Calls with equal metadata share this array.
    private var sharedMetadata: [UInt8] = []
    private var resets: TokenBucket
    private var isDraining = false
    private var hasLastWord = false
    private var hasUsedAllStreams = false

    /// A session for a new connection. Its first output is ready at once. `host` is kept until `closed`.
    package convenience init(
        configuration: HTTPConfiguration, application: any GRPCApplication, host: any SessionHost
    ) {
        self.init(configuration: configuration, application: application, pages: nil, host: host)
    }

    init(
        configuration: HTTPConfiguration, application: any GRPCApplication, pages: HTTP2Pages?,
        host: any SessionHost
    ) {
        self.configuration = configuration
        self.application = application
        self.pages = pages
        account = application.clients?.open(remote: host.peerDescription, commonName: host.peerCommonName)
        headers = RequestHeaders(configuration, keepsFields: pages != nil)
        let limits = configuration.limits
        resets = TokenBucket(burst: limits.resetsBurst, perSecond: limits.resetsPerSecond, now: host.now)
        lastProgress = host.now
        super.init(
            limits: limits, host: host,
            settings: [
                (.concurrentStreamsMax, limits.concurrentStreamsMax),
                (.initialWindowSize, UInt32(limits.windowBytes)),
                (.headerListSizeMax, UInt32(limits.headerListBytesMax)),
            ])
        input.prefaceLeft = Self.prefaceBytes.count
        account?.session = self
        account?.host = host
        if let account { unsent = Reservation(0, of: .answers, for: account.share) }
    }

    /// Accepts no new calls, and closes the connection after the open ones have finished. The first GOAWAY
    /// refuses no stream, so that calls which the client has already sent are still accepted. The final
    /// GOAWAY follows when the client has answered a ping that was sent after the first one (RFC 9113 section
    /// 6.8).
    func drain() {
        endReason = .stopping
        beginToDrain()
    }

    /// Drains a connection that has reached a limit for good. gRPC's clients keep a connection however many
    /// calls it refuses, but open another after GOAWAY. Their open calls go on.
    func retire(at limit: ClientLimit) {
        if !isDraining { host?.report(limit) }
        beginToDrain()
    }

    private func beginToDrain() {
        if isDraining || hasLastWord || isTerminated { return }
        isDraining = true
        appendGoAway(.max, .noError)
        submitPing(Self.drainPing)
    }

    /// Ignores all later calls, which the client then repeats on another connection.
    func sendFinalGoAway() {
        (hasLastWord, hasGoneAway) = (true, true)
        appendGoAway(lastPeerStreamID, .noError)
    }

    /// After the final GOAWAY no number counts as idle, because the client may have begun streams before it
    /// read that.
    override func isIdle(_ streamID: Int32) -> Bool {
        streamID & 1 == 0 || streamID > lastPeerStreamID && !hasLastWord
    }

    override func hasJustBegun(_ stream: HTTP2Stream) -> Bool {
        now < call(stream).began + Self.rapidResetTime
    }

    /// A stream that is begun and reset at once costs the server more than the client (CVE-2023-44487,
    /// CVE-2025-8671), so the rate of such resets is limited. Each answer allows one more, because Go's
    /// clients end a stream by a reset as soon as they have its answer.
    override func causedReset() throws(HTTP2ConnectionError) {
        guard let host, !resets.take(host.now) else { return }
        throw .init(.enhanceYourCalm)
    }

    override func receivedPing(isAcknowledgement: Bool, _ mark: UInt8) {
        guard let host else { return }
        if isAcknowledgement {
            if isDraining, mark == Self.drainPing, !hasLastWord { sendFinalGoAway() }
        } else if keepalive.receivedPing(host.now, hasCalls: !streams.isEmpty, limits) {
            hasLastWord = true  // later requests are ignored: the client repeats them on another connection
            endReason = .clientTooBusy
            appendGoAway(lastPeerStreamID, .enhanceYourCalm, "too_many_pings")
            host.closeWhenFlushed()
        }
    }

    // What the client costs.

    override func didReceive(_ count: Int) {
        wakeCallsAwaitingRoom()
        guard let account else { return }
        account.usage.receivedBytes += count
        if count >= Self.timedBytesMin, let host { account.charge(until: host.readClock()) }
        countUnsent(beyond: Self.uncountedBytesMax)
        pauseOrResume()
    }

    override func didProduce(_ count: Int) {
        if count >= Self.timedBytesMin { lastProgress = now }
        wakeCallsAwaitingRoom()
        guard let account else { return }
        account.usage.sentBytes += count
        if count >= Self.timedBytesMin, let host { account.charge(until: host.readClock()) }
        countUnsent()
    }

    /// Tells the scheduler what is unread now, if that has changed by more than `slack`.
    @inline(__always) func countUnsent(beyond slack: Int = 0) {
        if abs(unsentBytes - (unsent?.amount ?? 0)) > slack { unsent?.resize(to: unsentBytes) }
    }

    private func wakeCallsAwaitingRoom() {
        guard roomDeadline != nil, unsentBytes <= limits.unsentBytesMax else { return }
        roomDeadline = nil
        reviewSoon()
    }

    func checkRoom(for call: GRPCCall) {
        call.awaitsRoom = unsentBytes > limits.unsentBytesMax
        guard call.awaitsRoom else { return }
        let deadline = roomDeadline ?? now + limits.stallTimeout
        roomDeadline = deadline
        host?.wake(at: deadline)
    }

    override func claimWindowGrowth() -> Int { min(super.claimWindowGrowth(), shareOfWindowGrowth()) }

    override func messageGrew(_ stream: HTTP2Stream) { claimMemory(for: stream) }

    override func messageEnded(_ stream: HTTP2Stream) { releaseMemory(of: stream) }

    override func connectionEnded() {
        unsent = nil
        account?.close()
    }

    // Requests.

    override func receivedHeaders(
        _ streamID: Int32, _ block: UnsafeRawBufferPointer, endsStream: Bool
    ) throws(HTTP2ConnectionError) {
        guard streamID & 1 == 1 else { throw .init(.protocolError) }
        if streamID > lastPeerStreamID, !hasLastWord {
            lastPeerStreamID = streamID
            let isWithinBounds = unsafe try readRequest(block)
            if isWithinBounds {
                open(streamID, endsStream: endsStream)
            } else {
                host?.report(.headers)
                appendReset(streamID, .internalError)
            }
            return try checkRefusals()
        }
        // The block contains trailers, which have no meaning here, or belongs to a stream that was reset.
        unsafe try decode(block) { _, _ in }
        guard let stream = stream(streamID), stream.resetCode == nil else { return }
        if stream.isRemoteClosed { return try resetForMistake(stream, .streamClosed) }
        if endsStream { endInput(stream) }
    }

    /// Closes the connection of a client that causes many refusals and does not read them.
    private func checkRefusals() throws(HTTP2ConnectionError) {
        if control.count <= limits.unsentRefusalBytesMax { return }
        endReason = .clientTooBusy
        host?.close()
        throw .init(.enhanceYourCalm)
    }

    /// Reads a header block into `headers`. Returns false if the list is larger than its limit.
    private func readRequest(_ block: UnsafeRawBufferPointer) throws(HTTP2ConnectionError) -> Bool {
        if decoder.tableChanges == lastTableChanges, unsafe isEqual(block, lastBlock) { return true }
        headers.reset()
        lastTableChanges = -1
        let before = decoder.tableChanges
        var isWithinBounds = true
        unsafe try decode(block) { name, value in
            isWithinBounds = unsafe isWithinBounds && headers.add(name, value, configuration)
        }
        if isWithinBounds, decoder.tableChanges == before, block.count <= Self.repeatedBlockBytesMax {
            lastBlock.removeAll(keepingCapacity: true)
            unsafe lastBlock.append(contentsOf: block)
            lastTableChanges = before
        }
        return isWithinBounds
    }

    private func isEqual(_ block: UnsafeRawBufferPointer, _ bytes: [UInt8]) -> Bool {
        unsafe bytes.withUnsafeBytes { unsafe HTTP.isEqual(block, $0) }
    }

    /// The time at which this pass of the event loop began.
    var now: MonotonicTime { host?.now ?? .now() }

    /// A client knows `concurrentStreamsMax` and waits by itself, but it does not know `openCallsMax`.
    private func admitsStream() -> Bool {
        let free = Int(limits.concurrentStreamsMax) - streams.count
        if free == 1, !hasUsedAllStreams {
            hasUsedAllStreams = true
            host?.report(.concurrentStreams)
        }
        guard free > 0 else { return false }
        if streams.count < limits.openCallsMax { return true }
        retire(at: .openCalls)
        return false
    }

    private func open(_ streamID: Int32, endsStream: Bool) {
        guard let host else { return }
        let pages = headers.isPage ? pages : nil
        let refusal = pages == nil ? headers.refusal : nil
        if case .reset = refusal { return appendReset(streamID, .protocolError) }
        // grpc-go resets them too. The client may repeat the call on another connection.
        guard admitsStream() else { return appendReset(streamID, .refusedStream) }
        if let pages { return openPage(streamID, pages, endsStream: endsStream) }
        // The pass may have begun long before the client has sent this, and no call may end before its time.
        let call = GRPCCall(
            session: self, streamID: streamID, request: headers,
            metadata: headers.metadata(sharing: &sharedMetadata),
            deadline: headers.timeout.map { host.readClock() + $0 })
        if case .response(let httpStatus, let status) = refusal {
            return refuse(call, httpStatus, status, hasEnded: endsStream)
        }
        if headers.timeout == .zero { return refuse(call, 200, .deadlineExceeded, hasEnded: endsStream) }
        checkRoom(for: call)
        list(call)
        application.opened(call)
        if let deadline = call.deadline, call.isOpen { host.wake(at: deadline) }
        if endsStream { endInput(call) }
    }

    override func inputEnded(_ stream: HTTP2Stream) {
        let call = call(stream)
        if call.endsAtLatest.take() != nil { endOutput(call) }
        if let page = call.page { return page.inputEnded() }
        guard call.isOpen else { return }
        if call.assembler.isBetweenMessages {
            call.endInput()
        } else {
            call.abort(GRPCStatus(.internal, "unexpected EOF"))
        }
    }

    /// `open` and `openPage` create all streams of a server session.
    func call(_ stream: HTTP2Stream) -> GRPCCall { unsafe unsafeDowncast(stream, to: GRPCCall.self) }

    override func ended(_ stream: HTTP2Stream, _ code: HTTP2ErrorCode?) {
        call(stream).ended(code == nil ? .connectionLost : .cancelledByClient)
        if !stream.isLocalClosed { countUnsent() }
    }

    override func receivedBody(_ stream: HTTP2Stream, _ chunk: UnsafeRawBufferPointer) {
        unsafe call(stream).page?.received(chunk)
    }

    override func refill(_ stream: HTTP2Stream) { call(stream).page?.refill() }

    // Answers. `HTTP2ServerSession+Output` queues them.

    override func writeHead(_ stream: HTTP2Stream) -> Bool {
        stream.owesHead = false
        resets.giveBack()
        if let fields = call(stream).page?.head {
            writeHeaders(stream.streamID, fields, endsStream: false)
            return true
        }
        writeHeaders(stream.streamID, Self.responseHeaders, endsStream: false)
        return true
    }

    override func writeEnd(_ stream: HTTP2Stream) {
        if call(stream).page == nil { return writeStatus(call(stream)) }
        control.append(HTTP2FrameHead(length: 0, .data, flags: HTTP2Flag.endStream, stream.streamID))
    }

    /// Called when the call was answered before the client has ended its side. What the client still sends is
    /// read and dropped for a while. The stream is not reset at once, because some clients then lose the
    /// answer, even with the code NO_ERROR (RFC 9113 section 8.1).
    override func outputEndedFirst(_ stream: HTTP2Stream) {
        guard let host else { return }
        dropInput(stream)
        let end = host.now + limits.readOnTime
        call(stream).readsOnUntil = end
        host.wake(at: end)
    }

    // Time limits of a call.

    override func review(_ stream: HTTP2Stream, _ now: MonotonicTime) -> MonotonicTime? {
        let call = call(stream)
        if let latest = call.endsAtLatest {
            if now < latest { return latest }
            call.endsAtLatest = nil
            endOutput(call)
            return nil
        }
        if let end = call.readsOnUntil {
            if now < end { return end }
            reset(call, .noError)
            return nil
        }
        let (deadline, patience) = (expire(call, now), cutOff(call, now))
        if call.awaitsRoom, let roomDeadline, now >= roomDeadline, call.isOpen {
            retire(at: .unreadResponses)
            reset(call, .refusedStream)
        }
        // A call that was refused must not take effect, because its client repeats it.
        if call.awaitsRoom, call.resetCode == nil, call.isOpen {
            call.page?.inputEnded() ?? checkRoom(for: call)
        }
        call.resumeInput()
        guard let deadline, let patience else { return deadline ?? patience }
        return min(deadline, patience)
    }

    /// Ends a call whose deadline has passed. Otherwise returns the deadline.
    private func expire(_ call: GRPCCall, _ now: MonotonicTime) -> MonotonicTime? {
        guard call.isOpen, let deadline = call.deadline else { return nil }
        if now < deadline { return deadline }
        dropOutput(call)
        call.endAtDeadline()
        return nil
    }

    /// Resets a stream whose client has read nothing of a message source for too long, because the source
    /// keeps a view of the database open. Otherwise returns when that time ends.
    private func cutOff(_ call: GRPCCall, _ now: MonotonicTime) -> MonotonicTime? {
        guard call.outbound.sourceCount > 0, !call.mayStall else { return nil }
        // The client waits for the server.
        if call.outbound.readyCount == 0, call.sendWindow > 0 { call.lastProgress = now }
        // The client would take more of this stream, which waits for its turn among many.
        if call.sendWindow > 0 { call.lastProgress = max(call.lastProgress, lastProgress) }
        let deadline = call.lastProgress + limits.stallTimeout
        if now < deadline { return deadline }
        call.endReason = .clientTooSlow
        host?.report(.stalledResponse)
        dropOutput(call)  // releases the source now, because RST_STREAM waits until the client reads
        // The handler is called when the stream is closed. Clients take CANCEL for the status Canceled.
        reset(call, call.mayTakeEffect ? .internalError : .cancel)
        return nil
    }
}
