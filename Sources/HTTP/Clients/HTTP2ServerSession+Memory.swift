import Net

/// What a stream has of the `MemoryBudget` for the large message that it is receiving.
///
///     none ──fits──▶ reserved ──whole──▶ none
///       └─▶ waiting ──┘   └─▶ lapsed (its client sends nothing)
enum MemoryClaim: Equatable {
    case none
    /// The stream gets no window. `excess` is what it has sent beyond a small one.
    case waiting(excess: Int)
    case reserved(size: Int)
    /// The stream keeps its window, but the memory has gone to others.
    case lapsed(size: Int)
}

/// What a connection has of the `MemoryBudget`, and how it is held back.
struct SessionMemory {
    /// The streams that wait for memory, the oldest first, among others that no longer do.
    var waiting = HTTP2StreamQueue()
    var waitingCount = 0
    var excessBytes = 0
    /// The streams whose claims are reserved or lapsed, and the sum of their sizes.
    var promised: [HTTP2Stream] = []
    var promisedBytes = 0
    /// Its part of `MemoryBudget.unsentBytes`.
    var unsentBytes = 0
    /// The ticks since bytes of a promised message came, and since a message waited.
    var silentTicks = 0
    var calmTicks = 0
    var lastTurn = 0
    var isPaused = false
    var isFollowed = false
}

/// Holds a client back while the `MemoryBudget` is short.
///
/// The window of the connection cannot do that: a client spreads it over all its streams, so that thousands
/// of messages grow and none becomes whole. Instead SETTINGS make the windows of all streams small as soon as
/// one message has to wait (RFC 9113 section 6.9.2), and a message gets the window for its rest together with
/// its memory. Small requests, pings and resets still pass.
extension HTTP2ServerSession {
    /// The window of a stream while its connection is held back.
    static let smallWindowBytes = 1024
    /// Reservations lapse after so many ticks without a byte for any of them.
    static let silentTicksMax = 3
    /// The windows are restored after so many ticks in which no message has waited.
    static let calmTicksMax = 10
    /// With more unread answers a connection is behind in reading.
    static let unreadBytesMax = 1 << 20

    private var budget: MemoryBudget? { account?.ledger.memory }
    private var hasSmallWindows: Bool { streamWindowBytes == Self.smallWindowBytes }

    /// Whether the client has to read before it gets more answers, however much memory is free.
    var hasMuchUnread: Bool { unsentBytes > limits.unsentBytesMax / 2 }

    // Large messages.

    /// What the stream has received of its message, or of the body of a plain request, and the whole size.
    private func unfinished(_ stream: HTTP2Stream) -> (held: Int, size: Int) {
        call(stream).page?.unfinishedBody ?? (stream.assembler.heldBytes, stream.assembler.length)
    }

    /// Has to be called when the stream has received a part of a message that is not whole yet.
    func claimMemory(for stream: HTTP2Stream) {
        guard let budget else { return }
        let size = unfinished(stream).size
        switch stream.claim {
        case .reserved, .lapsed: memory.silentTicks = 0
        case .waiting: noteExcess(of: stream, budget)
        case .none where size <= MemoryBudget.smallBytesMax: openWindowForRest(of: stream)
        case .none where budget.admits(size) && mayPromise(size, budget): reserve(stream, budget)
        case .none:
            stream.holdsInput = true
            noteExcess(of: stream, budget)
            memory.waiting.append(stream)
            memory.waitingCount += 1
            memory.calmTicks = 0
            budget.waitingCount += 1
            budget.needsReview = true
            budget.follow(self)
            if !hasSmallWindows { setWindows(Self.smallWindowBytes) }
        }
    }

    private func noteExcess(of stream: HTTP2Stream, _ budget: MemoryBudget) {
        let excess = max(0, unfinished(stream).held - Self.smallWindowBytes)
        var growth = excess
        if case .waiting(let before) = stream.claim { growth -= before }
        stream.claim = .waiting(excess: excess)
        memory.excessBytes += growth
        budget.excessBytes += growth
    }

    /// A client that has stopped would otherwise collect windows for all its messages, one lapse after
    /// another. One that has much unread has to read first.
    private func mayPromise(_ size: Int, _ budget: MemoryBudget) -> Bool {
        if hasMuchUnread { return false }
        return memory.promised.isEmpty
            || memory.promisedBytes + size <= min(budget.bytes, limits.partialBytesMax) / 2
    }

    /// The size of the message that `reserveNext` would reserve; nil if there is none.
    func nextWaitingSize() -> Int? {
        guard memory.waitingCount > 0, let budget else { return nil }
        while let stream = memory.waiting.first {
            if case .waiting = stream.claim {
                let size = unfinished(stream).size
                return mayPromise(size, budget) ? size : nil
            }
            _ = memory.waiting.popFirst()
        }
        return nil
    }

    func reserveNext() {
        guard let budget, let stream = memory.waiting.popFirst() else { return }
        releaseMemory(of: stream)
        reserve(stream, budget)
        requestFlush()
    }

    private func reserve(_ stream: HTTP2Stream, _ budget: MemoryBudget) {
        let size = unfinished(stream).size
        stream.claim = .reserved(size: size)
        stream.assembler.reserveWhole()
        if memory.promised.isEmpty { memory.silentTicks = 0 }
        memory.promised.append(stream)
        memory.promisedBytes += size
        budget.reservedBytes += size
        budget.follow(self)
        openWindowForRest(of: stream)
    }

    /// Has to be called when the message of the stream is whole or dropped.
    func releaseMemory(of stream: HTTP2Stream) {
        guard let budget else { return }
        switch stream.claim {
        case .none: return
        case .waiting(let excess):
            stream.holdsInput = false
            memory.waitingCount -= 1
            memory.excessBytes -= excess
            if memory.waitingCount == 0 { memory.waiting.removeAll() }
            budget.waitingCount -= 1
            budget.excessBytes -= excess
        case .reserved(let size), .lapsed(let size):
            if stream.claim == .reserved(size: size) { budget.reservedBytes -= size }
            memory.promised.removeAll { $0 === stream }
            memory.promisedBytes -= size
        }
        stream.claim = .none
        budget.needsReview = true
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
        guard let account, let budget else { return }
        // Messages that wait for their client to read need its window updates.
        let crowds = memory.waitingCount > 0 && budget.isCrowded && !hasMuchUnread
        let isHeavy = crowds || account.queuedEntries > 0 && budget.isFullOfEntries
        let mustPause = isHeavy && memory.promised.isEmpty
        guard mustPause != memory.isPaused else { return }
        memory.isPaused = mustPause
        guard mustPause else { return host?.resumeReading() ?? () }
        host?.pauseReading()
        budget.loop?.readsLittle = true
        budget.follow(self)
    }

    /// `stalledBytes` sums up what clients have sent of messages that they do not finish. Beyond the limit
    /// for one connection such calls are ended.
    func tickMemory(stalledBytes: inout Int) {
        memory.silentTicks += 1
        memory.calmTicks = memory.waitingCount > 0 ? 0 : memory.calmTicks + 1
        for stream in memory.promised where memory.silentTicks > Self.silentTicksMax {
            if case .reserved(let size) = stream.claim {
                budget?.reservedBytes -= size
                stream.claim = .lapsed(size: size)
            }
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
            || memory.waitingCount > 0
    }

    // Answers.

    /// Tells the budget what is unread now.
    func countUnsent() {
        guard memory.unsentBytes != unsentBytes, let account, let budget else { return }
        budget.unsentBytes += unsentBytes - memory.unsentBytes
        memory.unsentBytes = unsentBytes
        // The held reads go on in the next pass.
        if account.hasHeldReads, unsentBytes <= Self.unreadBytesMax { budget.loop?.doorbell.ring() }
    }
}

extension ClientAccount {
    /// Whether its reads have to wait: unread and reserved answers fill the budget and many of them are its
    /// own, or it has much unread by itself.
    package var isBehindInReading: Bool {
        let unread = reservedAnswerBytes + (session?.unsentBytes ?? 0)
        guard unread > HTTP2ServerSession.unreadBytesMax else { return false }
        session?.countUnsent()
        return ledger.memory.unsentBytes > ledger.memory.bytes || session?.hasMuchUnread == true
    }

    /// Whether its client has taken next to nothing for `HTTPLimits.stallTimeout`.
    package var hasStoppedReading: Bool {
        session.map { $0.now >= $0.lastProgress + $0.limits.stallTimeout } ?? true
    }
}

extension GRPCCall {
    /// Counts memory that its answer takes outside the queue, or will take, like an unread answer. This
    /// replaces its earlier reservation, and ends with the stream.
    package func reserveAnswer(bytes: Int) {
        let growth = bytes - reservedAnswerBytes
        guard growth != 0, isOpen || growth < 0, let account else { return }
        reservedAnswerBytes = bytes
        account.reservedAnswerBytes += growth
        account.ledger.memory.unsentBytes += growth
        if growth < 0, account.hasHeldReads { account.ledger.loop?.doorbell.ring() }
    }

    /// The part of the budget for answers that is free.
    package var roomForAnswers: Int {
        account.map { $0.ledger.memory.bytes - $0.ledger.memory.unsentBytes } ?? .max
    }
}

extension GRPCStatus {
    static let tooManyUnfinishedBytes = GRPCStatus(
        .resourceExhausted, "too many bytes in unfinished messages")
}
