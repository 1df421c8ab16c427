import Net

/// One event loop's part of the memory for requests, entries and answers in flight.
///
/// Half of it is for large messages. Each is reserved when its length is known, and stays counted as an entry
/// until it is answered. Messages that do not fit wait, held back by flow control
/// (`HTTP2ServerSession+Memory`) or not read (`BodyClaim`), and get their memory client by client. The other
/// half is for small entries, which have arrived before anything is known of them. When that is used up,
/// connections whose entries queue are not read. Neither kind can take the memory of the other.
///
/// Nothing here waits for something that waits itself:
/// 1. A connection that was promised memory for a message is read until that message is whole.
/// 2. An entry ends by its answer or its timeout, whatever its connection does.
/// 3. A reservation lapses when its client sends nothing, so that others get the memory.
/// 4. While nothing large is reserved or in flight, any message fits.
package final class MemoryBudget {
    /// A message of at most one frame is small.
    static let smallBytesMax = HTTP2FrameHead.payloadBytesMax
    /// What a call and its waiter hold besides the bytes of the entry.
    static let callBytes = 1024
    /// A connection with fewer queued entries is never refused.
    private static let refusedEntriesMin = 8

    /// The size of the budget.
    package let bytes: Int
    var loop: EventLoop?
    /// For large messages that are being received.
    package internal(set) var reservedBytes = 0
    private var largeEntryBytes = 0
    private var smallEntryBytes = 0
    /// What waiting messages have sent with the window that they had before they were held back.
    var excessBytes = 0
    /// The unread answers of all connections, as of the last write of each, and the reserved ones.
    var unsentBytes = 0
    /// The connections with reservations, waiting messages or small windows, and those that are not read.
    private var sessions: [HTTP2ServerSession] = []
    private var bodies: [BodyClaim] = []
    /// True if a waiting message may fit now, or a connection may be read again.
    var needsReview = false
    private var turns = 0

    init(bytes: Int) { self.bytes = bytes }

    private var half: Int { bytes / 2 }
    private var largeBytes: Int { reservedBytes + largeEntryBytes }

    package var usedBytes: Int { largeBytes + smallEntryBytes + excessBytes + unsentBytes }

    /// True while connections whose entries queue are not read.
    var isFullOfEntries: Bool { smallEntryBytes >= half || largeBytes > half }

    /// True while flow control is not enough, because many connections have used their first window.
    var isCrowded: Bool { excessBytes > half }

    // Entries.

    /// Whether another entry of this connection has to be refused: holding back was not enough, and it is one
    /// of those that fill the queue.
    package func refuses(_ account: ClientAccount) -> Bool {
        account.queuedEntries >= Self.refusedEntriesMin && smallEntryBytes + largeBytes >= 2 * bytes
    }

    /// Counts the entry of a call until `removeEntry`.
    package func addEntry(of call: GRPCCall, size: Int) {
        call.entrySize = size
        count(call, size + Self.callBytes)
        // A body that comes whole in one read is not held back.
        if call.isInner, largeBytes > half { loop?.readsLittle = true }
    }

    package func removeEntry(of call: GRPCCall) {
        count(call, -(call.entrySize + Self.callBytes))
        call.entrySize = 0
        needsReview = true
    }

    private func count(_ call: GRPCCall, _ change: Int) {
        call.account?.entryBytes += change
        if call.entrySize > Self.smallBytesMax {
            largeEntryBytes += change
        } else {
            smallEntryBytes += change
        }
    }

    // Connections.

    /// Whether a large message may be reserved at once. It must not overtake those that wait.
    func admits(_ size: Int) -> Bool { waitingCount == 0 && fits(size) }

    /// The number of messages that wait for memory.
    package internal(set) var waitingCount = 0

    private func fits(_ size: Int) -> Bool { largeBytes == 0 || largeBytes + size <= half }

    /// From now on the session is reviewed, until it holds nothing and is held back by nothing.
    func follow(_ session: HTTP2ServerSession) {
        if session.memory.isFollowed { return }
        session.memory.isFollowed = true
        sessions.append(session)
    }

    /// From now on the claim is reviewed, until it neither waits nor holds memory.
    func follow(_ body: BodyClaim) {
        if body.isFollowed { return }
        body.isFollowed = true
        bodies.append(body)
    }

    /// Gives free memory to waiting messages, and lets connections be read again. Has to be called at the end
    /// of every pass.
    package func review() {
        guard needsReview else { return }
        needsReview = false
        while waitingCount > 0, fits(Self.smallBytesMax), let next = nextInTurn(), fits(next.size) {
            turns += 1
            next.account.record.lastTurn = turns
            switch next.claimant {
            case .session(let session):
                session.memory.lastTurn = turns
                session.reserveNext()
            case .body(let body):
                body.lastTurn = turns
                body.reserveNext()
            }
        }
        for session in sessions where session.memory.isPaused { session.pauseOrResume() }
    }

    private enum Claimant {
        case session(HTTP2ServerSession)
        case body(BodyClaim)
    }

    private typealias Turn = (claimant: Claimant, account: ClientAccount, size: Int, rank: (Int, Int, Int))

    /// Clients take turns, and so do the connections of a client. While memory is crowded, its connection
    /// with the most excess goes first, because any other would bring in a whole window more.
    private func nextInTurn() -> Turn? {
        var best: Turn?
        for session in sessions {
            guard let size = session.nextWaitingSize(), let account = session.account else { continue }
            let excess = isCrowded ? session.memory.excessBytes : 0
            let rank = (account.record.lastTurn, -excess, session.memory.lastTurn)
            if let best, best.rank <= rank { continue }
            best = (.session(session), account, size, rank)
        }
        for body in bodies {
            guard let size = body.waitingSize else { continue }
            let rank = (body.account.record.lastTurn, 0, body.lastTurn)
            if let best, best.rank <= rank { continue }
            best = (.body(body), body.account, size, rank)
        }
        return best
    }

    /// Lets reservations lapse, and gives connections their windows back. Has to be called about every 100
    /// ms.
    package func tick() {
        var stalledBytes = 0
        for session in sessions { session.tickMemory(stalledBytes: &stalledBytes) }
        sessions.removeAll { !$0.memory.isFollowed }
        for body in bodies {
            body.tick()
            body.isFollowed = !body.isIdle
        }
        bodies.removeAll { !$0.isFollowed }
        loop?.readsLittle =
            sessions.contains { $0.memory.isPaused } || bodies.contains { $0.waitingSize != nil }
        needsReview = true
    }
}
