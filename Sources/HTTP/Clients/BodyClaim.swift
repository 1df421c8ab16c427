import Net

/// What a connection has received of requests that are no gRPC and are not whole yet.
struct UnfinishedBodies {
    var heldBytes = 0
    /// The size that they will reach, if the client has told it.
    var size: Int?
}

/// What a connection has of the `MemoryBudget` for a large body of HTTP/1.1, or a large message of a
/// WebSocket. These have no flow control, so the connection is not read until it is its turn.
///
///     none ──fits──▶ reserved ──whole, or its client sends nothing──▶ none
///       └─▶ waiting ──┘
final class BodyClaim {
    private enum State {
        case none
        case waiting(size: Int)
        case reserved(size: Int)
    }

    let account: ClientAccount
    /// When it last got memory, as `MemoryBudget` counts turns.
    var lastTurn = 0
    /// True while the budget reviews it.
    var isFollowed = false
    /// Nil after the connection has ended.
    private var connection: HTTPConnection?
    private var state = State.none
    private var heldBytes = 0
    private var silentTicks = 0

    init(_ account: ClientAccount, of connection: HTTPConnection) {
        self.account = account
        self.connection = connection
    }

    private var budget: MemoryBudget { account.ledger.memory }

    /// The size that it waits for, if it does.
    var waitingSize: Int? { if case .waiting(let size) = state { size } else { nil } }

    var isIdle: Bool { if case .none = state { true } else { false } }

    /// Has to be called after each read. A body of unknown size counts as one of `sizeMax` bytes.
    func update(_ bodies: UnfinishedBodies, sizeMax: Int) {
        if bodies.heldBytes < heldBytes {
            // TLS may have had the rest of the body when the connection was paused.
            if waitingSize != nil { connection?.resumeBody() }
            release()
        }
        (heldBytes, silentTicks) = (bodies.heldBytes, 0)
        guard isIdle, heldBytes > MemoryBudget.smallBytesMax else { return }
        let size = bodies.size ?? sizeMax
        budget.follow(self)
        if budget.admits(size) { return reserve(size) }
        state = .waiting(size: size)
        budget.waitingCount += 1
        budget.needsReview = true
        budget.loop?.readsLittle = true
        connection?.pauseBody()
    }

    /// Takes the memory that it waits for.
    func reserveNext() {
        guard let size = waitingSize else { return }
        release()
        reserve(size)
        connection?.resumeBody()
    }

    private func reserve(_ size: Int) {
        state = .reserved(size: size)
        silentTicks = 0
        budget.reservedBytes += size
    }

    private func release() {
        switch state {
        case .none: return
        case .waiting: budget.waitingCount -= 1
        case .reserved(let size): budget.reservedBytes -= size
        }
        state = .none
        budget.needsReview = true
    }

    /// Lets the reservation of a silent client lapse. With its next bytes it queues again.
    func tick() {
        guard case .reserved = state else { return }
        silentTicks += 1
        if silentTicks > HTTP2ServerSession.silentTicksMax { release() }
    }

    func close() {
        release()
        connection = nil
        account.close()
    }
}
