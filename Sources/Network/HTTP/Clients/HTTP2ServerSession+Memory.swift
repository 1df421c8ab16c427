import Net
import Scheduling

/// How a connection is held back.
struct SessionMemory {
    /// The streams whose claims are reserved or lapsed.
    var promised: [HTTP2Stream] = []
    /// The ticks since bytes of a promised message came, and since a message waited.
    var silentTicks = 0
    var calmTicks = 0
    var isPaused = false
    /// True while it is in `ClientLedger.sessions`.
    var isFollowed = false
}

/// Holds a client back while memory is short.
///
/// The window of the connection cannot do that: a client spreads it over all its streams, so that thousands
/// of messages grow and none becomes whole. Instead SETTINGS make the windows of all streams small as soon as
/// one message has to wait (RFC 9113 section 6.9.2), and a message gets the window for its rest together with
/// its memory. Small requests, pings and resets still pass.
///
/// Nothing here waits for something that waits itself:
/// 1. A connection that was promised memory for a message is read until that message is whole, unless it
///    waits only for its own entries.
/// 2. An entry ends by its answer or its timeout, whatever its connection does.
/// 3. A reservation lapses when its client sends nothing.
extension HTTP2ServerSession {
    /// The window of a stream while its connection is held back.
    static let smallWindowBytes = 1024
    /// The windows are restored after so many ticks in which no message has waited.
    static let calmTicksMax = 10
    /// Queued answers are counted at the next write, or when they have grown by so much.
    static let uncountedBytesMax = 1024

    private var hasSmallWindows: Bool { streamWindowBytes == Self.smallWindowBytes }
    private var hasWaitingMessages: Bool { account?.share.waiting[.largeRequests] ?? 0 > 0 }

    /// Whether the client has to read before it may send more large messages, however much memory is free.
    private var hasMuchUnread: Bool {
        guard let share = account?.share else { return false }
        return unsentBytes > share.scheduler.limits.connectionAnswerBytesMax || hasManyWaitingForRoom(share)
    }

    private func hasManyWaitingForRoom(_ share: Share) -> Bool {
        share.waiting[.answers] + share.waiting[.shortAnswers] > 0
            && share.client.held[.waitingRequests] > share.scheduler.limits.waitingBytesMax / 4
    }

    private func follow() {
        if !memory.isFollowed { account?.ledger.sessions.append(self) }
        memory.isFollowed = true
    }

    // Large messages.

    /// What the stream has received of its message, or of the body of a plain request, and the whole size.
    private func unfinished(_ stream: HTTP2Stream) -> (held: Int, size: Int) {
        call(stream).page?.unfinishedBody ?? (stream.assembler.heldBytes, stream.assembler.length)
    }

    /// Has to be called when the stream has received a part of a message that is not whole yet.
    func claimMemory(for stream: HTTP2Stream) {
        guard let account else { return }
        let (held, size) = unfinished(stream)
        if stream.claim == nil {
            guard size > account.ledger.unreservedBytesMax else { return openWindowForRest(of: stream) }
            let claim = RequestClaim(size: size, for: account.share)
            stream.claim = claim
            follow()
            if mayPromise(size), claim.reserveAtOnce() { return promise(stream) }
            claim.wait(
                until: { [self] in mayPromise(size) && !yieldsToSibling(size) },
                then: { [self] in
                    promise(stream)
                    requestFlush()
                })
            memory.calmTicks = 0
            if !hasSmallWindows { setWindows(Self.smallWindowBytes) }
        }
        stream.claim?.count(earlyBytes: held - Self.smallWindowBytes)
        if !stream.holdsInput { memory.silentTicks = 0 }
    }

    /// A client that has stopped would otherwise collect windows for all its messages, one lapse after
    /// another.
    private func mayPromise(_ size: Int) -> Bool {
        guard let budget = account?.ledger.scheduler.limits.budgetBytes, !hasMuchUnread else { return false }
        let promised = memory.promised.reduce(0) { $0 + ($1.claim?.size ?? 0) }
        return promised == 0 || promised + size <= min(budget, limits.partialBytesMax) / 2
    }

    /// While memory is crowded, a client's connection with the most early bytes goes first, because any other
    /// would bring in a whole window more.
    private func yieldsToSibling(_ size: Int) -> Bool {
        guard let account, account.ledger.isCrowded else { return false }
        return account.ledger.sessions.contains { other in
            guard let share = other.account?.share, share.client === account.share.client else {
                return false
            }
            return share.held[.earlyBytes] > account.share.held[.earlyBytes] && other.mayPromise(size)
                && other.memory.promised.first?.claim?.state != .lapsed
        }
    }

    private func promise(_ stream: HTTP2Stream) {
        stream.assembler.reserveWhole()
        if memory.promised.isEmpty { memory.silentTicks = 0 }
        memory.promised.append(stream)
        openWindowForRest(of: stream)
    }

    /// Has to be called when the message of the stream is whole or dropped.
    func releaseMemory(of stream: HTTP2Stream) {
        guard let claim = stream.claim.take() else { return }
        if claim.state != .waiting { memory.promised.removeAll { $0 === stream } }
        claim.end()
    }

    // Windows.

    private func setWindows(_ size: Int) {
        streamWindowBytes = size
        control.append(HTTP2FrameHead(length: 6, .settings, 0))
        control.append(HTTP2Setting.initialWindowSize.rawValue)
        control.append(UInt32(size))
        for stream in streams where !stream.isRemoteClosed && !stream.holdsInput {
            openWindowForRest(of: stream)
            openWindow(stream)
        }
        requestFlush()
    }

    /// Lets the rest of a message come at once, although the windows are small.
    private func openWindowForRest(of stream: HTTP2Stream) {
        guard hasSmallWindows, !isTerminated else { return }
        let (held, size) = unfinished(stream)
        let coming = input.dataStream === stream ? input.dataLeft : 0
        let rest = size - held - coming
        let lacking = rest - (streamWindowBytes - stream.receivedBytes)
        guard held > 0, rest > 0, lacking > 0 else { return }
        appendWindowUpdate(stream.streamID, lacking)
        stream.receivedBytes -= lacking
    }

    // Reading.

    /// Stops reading while flow control is not enough to hold this connection back, and goes on afterwards.
    func pauseOrResume() {
        guard let account else { return }
        let (share, ledger) = (account.share, account.ledger)
        let waitsForEntries =
            share.waiting[.log] > 0 || share.waiting[.shortAnswers] > 0 && share.reservations[.log] > 0
        // What waits for its client to read needs the window updates, unless entries make room by themselves.
        let isHeavy =
            hasWaitingMessages && ledger.isCrowded && !hasMuchUnread
            || waitsForEntries && ledger.isFullOfRequests
            || hasManyWaitingForRoom(share) && share.waiting[.log] + share.reservations[.log] > 0
        let mustPause = isHeavy && memory.promised.isEmpty || waitsForEntries && ledger.isOverfullOfRequests
        guard mustPause != memory.isPaused else { return }
        memory.isPaused = mustPause
        guard mustPause else { return host?.resumeReading() ?? () }
        host?.pauseReading()
        ledger.loop?.readsLittle = true
        follow()
    }

    /// `stalledBytes` sums up what clients have sent of messages that they do not finish. Beyond the limit
    /// for one connection such calls are ended.
    func tickMemory(stalledBytes: inout Int) {
        if !memory.isPaused { memory.silentTicks += 1 }
        memory.calmTicks = hasWaitingMessages ? 0 : memory.calmTicks + 1
        for stream in memory.promised where memory.silentTicks > RequestClaim.silentTicksMax {
            stream.claim?.lapse()
            stalledBytes += unfinished(stream).held
            if stream.isOpen, stalledBytes > limits.partialBytesMax {
                call(stream).page?.refuseBody() ?? stream.abort(.tooManyUnfinishedBytes)
                dropInput(stream)
            }
        }
        if hasSmallWindows, isListening, memory.calmTicks > Self.calmTicksMax {
            setWindows(Int(limits.windowBytes))
        }
        memory.isFollowed =
            isListening && (hasSmallWindows || memory.isPaused) || !memory.promised.isEmpty
            || hasWaitingMessages
    }
}

extension GRPCStatus {
    static let tooManyUnfinishedBytes = GRPCStatus(
        .resourceExhausted, "too many bytes in unfinished messages")
}
