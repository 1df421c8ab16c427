import Net
import Scheduling

/// How a connection is held back.
struct SessionMemory {
    /// The streams whose claims are reserved or lapsed.
    var promised: [HTTP2Stream] = []
    /// Of the promised messages.
    var pace = UploadPace()
    /// The ticks since a message waited.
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
///    waits only for its own requests.
/// 2. A request that is under way ends by its answer or its timeout, whatever its connection does.
/// 3. A reservation shrinks when its client sends little.
/// 4. A connection whose requests wait until its client has read answers is still read, because that takes
///    its WINDOW_UPDATEs. It only gets no window for further requests.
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
    private var hasMuchUnread: Bool { unsentBytes > limits.unsentBytesMax / 2 }

    var isHeldBack: Bool { memory.isPaused || withheldBytes != nil }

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
            if mayPromise(size), claim.reserveAtOnce() { promise(stream) } else { wait(stream, for: claim) }
        }
        guard let claim = stream.claim else { return }
        if !stream.holdsInput { memory.pace.add(max(0, held - claim.arrivedBytes)) }
        claim.count(arrived: held, uncounted: Self.smallWindowBytes)
    }

    private func wait(_ stream: HTTP2Stream, for claim: RequestClaim) {
        claim.wait(
            until: { [self, size = claim.size] in mayPromise(size) && !yieldsToSibling(size) },
            then: { [self] in
                promise(stream)
                requestFlush()
            })
        memory.calmTicks = 0
        if !hasSmallWindows { setWindows(Self.smallWindowBytes) }
    }

    /// A connection is promised a quarter of the room, and more as fast as its bytes arrive.
    private func mayPromise(_ size: Int) -> Bool {
        guard let room = account?.ledger.scheduler.limits.room(for: .largeRequests), !hasMuchUnread else {
            return false
        }
        let promised = memory.promised.reduce(0) { $0 + ($1.claim?.size ?? 0) }
        let allowed = min(room / 4 + memory.pace.recentBytes, room, limits.partialBytesMax / 2)
        return promised == 0 || promised + size <= allowed
    }

    /// While memory is crowded, a client's connection with the most early bytes goes first, because any other
    /// would bring in a whole window more.
    private func yieldsToSibling(_ size: Int) -> Bool {
        guard let account, account.ledger.isCrowded else { return false }
        return account.ledger.sessions.contains { other in
            guard let share = other.account?.share, share.client === account.share.client else {
                return false
            }
            return share.held[.waitingRequests] > account.share.held[.waitingRequests]
                && other.hasWaitingMessages && other.mayPromise(size)
                && other.memory.promised.first?.claim?.state != .lapsed
        }
    }

    private func promise(_ stream: HTTP2Stream) {
        stream.assembler.reserveWhole()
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

    private var wantsLargerWindow: Bool { isListening && receiveWindow.isInDemand(at: now) }

    /// What is on its way in a larger window may have to be read while memory is short. So the far
    /// connections of a loop share as much as the room for large requests, and nothing while that is crowded.
    func shareOfWindowGrowth() -> Int {
        guard let ledger = account?.ledger, !ledger.isCrowded else { return 0 }
        follow()
        let count = ledger.sessions.count(where: \.wantsLargerWindow)
        return ledger.scheduler.limits.room(for: .largeRequests) / max(1, count)
    }

    private func setWindows(_ size: Int) {
        announceStreamWindows(size)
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
        let floor = share.scheduler.limits.connectionFloorBytes
        let awaitsAnswers =
            share.waiting[.answers] + share.waiting[.shortAnswers] + share.waiting[.worker] > 0
        withholdWindow(awaitsAnswers && share.held[.waitingRequests] > floor && ledger.isCrowded)
        let hasManyUnderWay = share.waiting[.log] > 0 || share.held.requestBytes > floor
        let isHeavy =
            hasWaitingMessages && ledger.isCrowded && !hasMuchUnread
            || hasManyUnderWay && (ledger.isFullOfRequests || withheldBytes != nil)
        let hasManySmall = share.waiting[.log] > 0 || share.held[.smallRequests] > floor
        let mustPause = isHeavy && memory.promised.isEmpty || hasManySmall && ledger.isOverfullOfRequests
        guard mustPause != memory.isPaused else { return }
        memory.isPaused = mustPause
        guard mustPause else { return host?.resumeReading() ?? () }
        host?.pauseReading()
        ledger.loop?.readsLittle = true
        follow()
    }

    private func withholdWindow(_ mustWithhold: Bool) {
        if mustWithhold, withheldBytes == nil {
            withheldBytes = 0
            follow()
        } else if !mustWithhold, let bytes = withheldBytes.take(), bytes > 0, !isTerminated {
            // A client that has ignored the window has used all the rest.
            appendWindowUpdate(0, min(bytes, receiveWindow.size))
            requestFlush()
        }
    }

    /// `stalledBytes` sums up what clients have sent of messages that they do not finish. Beyond the limit
    /// for one connection such calls are ended.
    func tickMemory(stalledBytes: inout Int) {
        if !memory.isPaused { memory.pace.tick() }
        memory.calmTicks = hasWaitingMessages ? 0 : memory.calmTicks + 1
        for stream in memory.promised where !memory.isPaused {
            stream.claim?.tick(memory.pace)
            guard stream.claim?.state == .lapsed else { continue }
            stalledBytes += unfinished(stream).held
            if stream.isOpen, stalledBytes > limits.partialBytesMax {
                call(stream).page?.refuseBody() ?? stream.abort(.tooManyUnfinishedBytes)
                dropInput(stream)
            }
        }
        if hasSmallWindows, isListening, memory.calmTicks > Self.calmTicksMax {
            setWindows(fullStreamWindowBytes)
        }
        memory.isFollowed =
            isListening && (hasSmallWindows || isHeldBack) || !memory.promised.isEmpty
            || hasWaitingMessages || wantsLargerWindow
    }
}

extension GRPCStatus {
    static let tooManyUnfinishedBytes = GRPCStatus(
        .resourceExhausted, "too many bytes in unfinished messages")
}
