import Net
import Scheduling

/// What a call asks of the `Scheduler`. Its application must have a `ClientLedger`.
extension GRPCCall {
    /// What a call that waits holds besides the bytes of its request.
    private static let callBytes = 1024

    package var share: Share {
        guard let account else { fatalError("A call was scheduled whose application counts no clients.") }
        return account.share
    }

    /// When its client was last seen to read this answer, or others that it waits behind. The socket's buffer
    /// may hold many seconds of a slow client's reading, so this has to be asked at every tick.
    package func lastRead() -> MonotonicTime? {
        let session = account?.session
        let ofConnection = isWindowClosed ? nil : session?.lastProgress
        guard let host = session?.host ?? inner?.host, let delivery = host.delivery else {
            return ofConnection
        }
        let progress = progress ?? SocketProgress(arrived: delivery.arrived)
        self.progress = progress
        progress.update(delivery, queuedBytes: isWindowClosed ? queuedBytes : nil, now: host.now)
        return progress.time.map { max($0, ofConnection ?? $0) } ?? ofConnection
    }

    /// Whether its client takes nothing of this stream now, whatever it does with the others.
    package var isWindowClosed: Bool { !isInner && sendWindow <= 0 }

    /// The bytes that its client takes without reading this stream.
    package var windowBytes: Int { max(0, Int(sendWindow)) }

    /// Whether a message of this size can leave without its client reading this stream.
    package func fitsWindow(messageOf size: Int) -> Bool {
        isInner || queuedBytes + OutboundMessages.prefixBytes + size <= sendWindow
    }

    /// What it holds of `Resource.answers`.
    package var heldAnswerBytes: Int { outbound.heldBytes + (answerMemory?.amount ?? 0) }

    /// Queues a task in the lane of this call's connection.
    package func schedule(_ task: any ScheduledTask, needing amount: Int = 0, of resource: Resource = .time) {
        share.scheduler.submit(task, for: share, needing: amount, of: resource)
    }

    /// Counts a request that has arrived and waits for another thread or member.
    package func reserveRequest(bytes: Int) -> Reservation {
        let share = share
        let isLarge = bytes > share.scheduler.limits.unreservedRequestBytesMax
        // A body that comes whole in one read is not held back.
        if isInner, let ledger = account?.ledger, ledger.isFullOfRequests { ledger.loop?.readsLittle = true }
        return Reservation(bytes + Self.callBytes, of: isLarge ? .largeRequests : .smallRequests, for: share)
    }

    /// Counts a request that waits until its client has read other answers. A connection may have 100,000
    /// calls open, and small ones must not be refused for that, so only their tasks are added.
    package func reserveWaiting(bytes: Int) -> Reservation {
        Reservation(bytes + Self.callBytes / 2, of: .waitingRequests, for: share)
    }

    /// Whether an answer may be begun at once. In the same step it has to be sent, or reserved.
    package func admitsAnswer(bytes: Int) -> Bool { share.admits(bytes, of: .answers) }

    /// Whether an answer that was admitted may grow by so much.
    package func hasRoom(forAnswer bytes: Int) -> Bool { share.hasRoom(forAnswer: bytes) }

    /// Whether the stream has used its floor, and the budget has no room for more. If so,
    /// `GRPCHandler.drained` is called when its client has read.
    package func mustDrain() -> Bool {
        guard queuedBytes > 0, let share = account?.share,
            queuedBytes >= share.scheduler.limits.streamFloorBytes, !share.hasRoom(forAnswer: 0)
        else { return false }
        expectDrained()
        return true
    }

    /// Reserves what was admitted of `answers` or `shortAnswers`.
    package func reserveAnswer(bytes: Int, of resource: Resource) {
        guard resource == .shortAnswers else { return reserveAnswer(bytes: bytes) }
        if isOpen { shortAnswerMemory = Reservation(bytes, of: resource, for: share) }
    }

    /// Reserves the memory that its answer takes outside the queue, in place of its earlier reservation. That
    /// ends when the whole answer is queued, or with the stream.
    package func reserveAnswer(bytes: Int) {
        guard bytes > 0, isOpen || outbound.sourceCount > 0 else { return answerMemory = nil }
        if answerMemory?.resize(to: bytes) == nil {
            answerMemory = Reservation(bytes, of: .answers, for: share)
        }
    }
}
