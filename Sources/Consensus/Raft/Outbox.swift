/// Keeps messages back until the state that they tell of is durable.
///
/// Writes are numbered and become durable in order. For each message the node says what it reveals. The
/// message leaves when the newest write of that kind is durable, of those numbered when it was sent. The
/// messages of a leader reveal only its term, which was durable before it could win. So they leave at once,
/// beside the leader's own write.
struct Outbox {
    /// What must be durable before a message leaves.
    enum Revealed {
        /// The message promises nothing that a crash could break (docs/protocol/raft.md).
        case nothing
        /// Term and vote.
        case ballot
        /// Term, vote and every entry of the log.
        case log
    }

    private struct Held {
        var until: WriteSequence
        var message: Message
    }

    /// The entries of a write that is not durable yet. `last` falls when some of them are replaced meanwhile.
    private struct Pending {
        var sequence: WriteSequence
        var last: LogIndex
    }

    /// Beyond so many held messages a new one replaces the one before, which to Raft is a lost message. It is
    /// twice a leader's window, so only a disk that lags behind the majority gets there.
    static let heldMax = 1024

    private var staged: [(message: Message, revealed: Revealed)] = []
    private var held: [Held] = []
    private var pending: [Pending] = []
    private(set) var issued = WriteSequence(0)
    private(set) var durable = WriteSequence(0)
    private var ballotWrite = WriteSequence(0)
    private var logWrite = WriteSequence(0)

    var heldCount: Int { held.count }

    mutating func stage(_ message: Message, revealing revealed: Revealed) {
        staged.append((message, revealed))
    }

    /// Numbers a write; `last` is the newest entry in it or before it.
    mutating func issue(hasBallot: Bool, hasLog: Bool, last: LogIndex) -> WriteSequence {
        issued = WriteSequence(issued.rawValue + 1)
        if hasBallot { ballotWrite = issued }
        if hasBallot || hasLog { logWrite = issued }
        if hasLog { pending.append(Pending(sequence: issued, last: last)) }
        return issued
    }

    /// The entries after `index` were replaced, so that unfinished writes no longer prove that the log has
    /// them.
    mutating func truncate(after index: LogIndex) {
        for place in pending.indices where pending[place].last > index { pending[place].last = index }
    }

    /// A snapshot has replaced the log, so that unfinished writes no longer prove anything about it.
    mutating func forgetPending() { pending.removeAll(keepingCapacity: true) }

    /// Moves the new messages to those that may leave, or to those that are kept back. Called after the write
    /// of the step was numbered.
    mutating func flush(into messages: inout [Message]) {
        if staged.isEmpty { return }
        for (message, revealed) in staged {
            let until =
                switch revealed {
                case .nothing: durable
                case .ballot: ballotWrite
                case .log: logWrite
                }
            if until <= durable, !isLoop(message) {
                messages.append(message)
            } else {
                if held.count >= Self.heldMax, !isLoop(held[held.count - 1].message) { held.removeLast() }
                held.append(Held(until: until, message: message))
            }
        }
        staged.removeAll(keepingCapacity: true)
    }

    /// All writes up to `sequence` are durable. Returns the newest entry that is durable by them, if there is
    /// one.
    mutating func persisted(_ sequence: WriteSequence) -> LogIndex? {
        invariant(
            sequence <= issued,
            "Write \(sequence.rawValue) was reported as durable, but the last one begun is "
                + "\(issued.rawValue).")
        if sequence > durable { durable = sequence }
        // Writes are in the order of the log, so a later one proves at least as much, unless it replaced
        // entries.
        guard let newest = pending.lastIndex(where: { $0.sequence <= durable }) else { return nil }
        defer { pending.removeFirst(newest + 1) }
        return pending[newest].last
    }

    /// Takes out the messages that may leave now. Those to others go into `messages`; those to this member
    /// are returned.
    mutating func release(into messages: inout [Message]) -> [Message] {
        if held.isEmpty { return [] }
        var loops: [Message] = []
        var kept = 0
        for place in held.indices {
            if held[place].until > durable {
                held.swapAt(kept, place)
                kept += 1
            } else if isLoop(held[place].message) {
                loops.append(held[place].message)
            } else {
                messages.append(held[place].message)
            }
        }
        held.removeLast(held.count - kept)
        return loops
    }

    /// A message to this member itself is its own vote, which counts once it is durable, like any other.
    private func isLoop(_ message: Message) -> Bool { message.to == message.from }
}
