import Net

/// One event loop's part of the memory for requests, entries and answers in flight.
///
/// Half of it is for large messages. Each is reserved when its length is known, and stays counted as an entry
/// until it is answered. Messages that do not fit wait, held back by flow control
/// (`HTTP2ServerSession+Memory`), and get their memory client by client. The other half is for small entries,
/// which have arrived before anything is known of them. When that is used up, connections whose entries queue
/// are not read. Neither kind can take the memory of the other.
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
    /// The unread answers of all connections, as of the last write of each.
    var unsentBytes = 0
    /// The connections with reservations, waiting messages or small windows, and those that are not read.
    private var sessions: [HTTP2ServerSession] = []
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
    }

    package func removeEntry(of call: GRPCCall) {
        count(call, -(call.entrySize + Self.callBytes))
        call.entrySize = 0
        needsReview = true
    }

    /// Flow control cannot hold back calls from within the process, so they take no memory for large
    /// messages.
    private func count(_ call: GRPCCall, _ change: Int) {
        call.account?.entryBytes += change
        if call.entrySize > Self.smallBytesMax, !call.isInner {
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

    /// Gives free memory to waiting messages, and lets connections be read again. Has to be called at the end
    /// of every pass.
    package func review() {
        guard needsReview else { return }
        needsReview = false
        if sessions.isEmpty { return }
        while waitingCount > 0, fits(Self.smallBytesMax), let (session, size) = nextInTurn(), fits(size) {
            turns += 1
            session.memory.lastTurn = turns
            session.account?.record.lastTurn = turns
            session.reserveNext()
        }
        for session in sessions where session.memory.isPaused { session.pauseOrResume() }
    }

    /// Clients take turns, and so do the connections of a client. While memory is crowded, its connection
    /// with the most excess goes first, because any other would bring in a whole window more.
    private func nextInTurn() -> (session: HTTP2ServerSession, size: Int)? {
        var best: (session: HTTP2ServerSession, size: Int, rank: (Int, Int, Int))?
        for session in sessions {
            guard let size = session.nextWaitingSize(), let account = session.account else { continue }
            let excess = isCrowded ? session.memory.excessBytes : 0
            let rank = (account.record.lastTurn, -excess, session.memory.lastTurn)
            if let best, best.rank <= rank { continue }
            best = (session, size, rank)
        }
        return best.map { ($0.session, $0.size) }
    }

    /// Lets reservations lapse, and gives connections their windows back. Has to be called about every 100
    /// ms.
    package func tick() {
        var stalledBytes = 0
        for session in sessions { session.tickMemory(stalledBytes: &stalledBytes) }
        sessions.removeAll { !$0.memory.isFollowed }
        loop?.readsLittle = sessions.contains { $0.memory.isPaused }
        needsReview = true
    }
}
