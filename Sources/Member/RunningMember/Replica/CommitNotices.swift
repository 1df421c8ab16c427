import Raft
import Store
import Time

/// Saves the messages that would only tell a follower the commit index (a *notice*: an append without
/// entries), and their answers. They are half of all messages of a Put.
///
/// While appends follow each other within `window`, the leader holds a notice back, and the next append
/// replaces it. It is sent when `window` has passed without an append, and at once to a follower that waits
/// for it: one that has proposed the entry, or was given its index as a read point. Only entries that change
/// keys are told late, so nothing but a watch or a serializable read on a follower can notice.
///
/// A heartbeat that tells a durable index is held back likewise, but only for `spacing`. Between near members
/// a commit index overtakes it, and it is never sent.
///
/// To Raft this is a network that delays or loses a message.
struct CommitNotices {
    static let window: Duration = .milliseconds(2)
    static let spacing: Duration = .milliseconds(1)

    /// Then the oldest is forgotten, which is most likely a removed one. Any other gets one notice late.
    private static let followersMax = 32

    private struct Follower {
        let id: MemberID
        /// The highest commit index that it was sent.
        var told = LogIndex(0)
        /// It is told every commit index at once until it knows this one.
        var awaited = LogIndex(0)
        var held: Message?
        /// The highest durable index that it was sent, and a later one that is held back.
        var durable = LogIndex(0)
        var heldDurable: (message: Message, due: MonotonicTime)?
    }

    private var followers: [Follower] = []
    /// When entries were last sent, and whether that was within `window` of the time before.
    private var lastAppend: MonotonicTime?
    private var isFlowing = false
    /// When `hold` has to be called again. Nil while no notice is held.
    private(set) var due: MonotonicTime?
    /// On a follower: the highest commit index that a leader has told it.
    private var heard = LogIndex(0)

    /// The entries up to `index` include a proposal of this member.
    mutating func proposed(by member: MemberID, through index: LogIndex) {
        let place = place(of: member)
        followers[place].awaited = max(followers[place].awaited, index)
    }

    /// Takes the notices that may wait out of the messages that are about to be sent, and adds those that may
    /// wait no longer.
    mutating func hold(from messages: inout [Message], at now: MonotonicTime) {
        var hasEntries = false
        messages.removeAll { message in
            if case .append(let append) = message.payload, !append.entries.isEmpty { hasEntries = true }
            return take(message, at: now)
        }
        let isRecent = lastAppend.map { now - $0 < Self.window } ?? false
        isFlowing = isRecent && (isFlowing || hasEntries)
        if hasEntries { lastAppend = now }
        due = nil
        for place in followers.indices {
            guard let notice = followers[place].held, case .append(let append) = notice.payload else {
                continue
            }
            if isFlowing, followers[place].told >= followers[place].awaited {
                due = lastAppend.map { $0 + Self.window }
            } else {
                messages.append(notice)
                sent(append, at: place)
            }
        }
        for place in followers.indices { releaseDurable(at: place, into: &messages, at: now) }
    }

    private mutating func releaseDurable(at place: Int, into messages: inout [Message], at now: MonotonicTime)
    {
        guard let (message, end) = followers[place].heldDurable, let index = message.remarks.durable else {
            return
        }
        let isAwaited = max(followers[place].told, followers[place].durable) < followers[place].awaited
        if index > followers[place].told {
            if isFlowing, !isAwaited, now < end { return due = min(due ?? end, end) }
            messages.append(message)
            followers[place].durable = index
        }
        followers[place].heldDurable = nil
    }

    /// Notes what the message tells its receiver. Returns true if it is a notice, which is then held.
    private mutating func take(_ message: Message, at now: MonotonicTime) -> Bool {
        switch message.payload {
        case .append(let append) where append.entries.isEmpty && append.previous != .zero:
            // An append at the beginning of the log is a question, and no other follows before its answer.
            let place = place(of: message.to)
            followers[place].held = message
            return true
        case .append(let append): sent(append, at: place(of: message.to))
        case .heartbeat where message.remarks.durable != nil:
            let place = place(of: message.to)
            followers[place].heldDurable = (message, followers[place].heldDurable?.due ?? now + Self.spacing)
            return true
        case .heartbeat(let commit, _):
            let place = place(of: message.to)
            followers[place].told = max(followers[place].told, commit)
        case .readIndexResponse(let index, _):
            let place = place(of: message.to)
            followers[place].awaited = max(followers[place].awaited, index)
        default: break
        }
        return false
    }

    private mutating func sent(_ append: Message.Append, at place: Int) {
        let last = append.entries.last?.index ?? append.previous.index
        followers[place].told = max(followers[place].told, min(append.commit, last))
        followers[place].held = nil
        if let entry = append.entries.last(where: { !$0.concernsKeysOnly }) {
            followers[place].awaited = max(followers[place].awaited, entry.index)
        }
    }

    private mutating func place(of member: MemberID) -> Int {
        if let place = followers.firstIndex(where: { $0.id == member }) { return place }
        if followers.count >= Self.followersMax, let idle = followers.firstIndex(where: { $0.held == nil }) {
            followers.remove(at: idle)
        }
        followers.append(Follower(id: member))
        return followers.count - 1
    }

    /// Has to be called for every message that a follower gets. Returns whether it would only repeat itself
    /// with `answer`.
    ///
    /// It has the leader's own entry, so it has acknowledged that before. If that answer was lost, the leader
    /// asks again after the next heartbeat. Then the commit index is no news, and the follower answers.
    mutating func isNeedless(_ answer: Message?, to message: Message) -> Bool {
        if case .heartbeat(let commit, _) = message.payload { heard = max(heard, commit) }
        guard case .append(let append) = message.payload else { return false }
        let commit = min(append.commit, append.entries.last?.index ?? append.previous.index)
        defer { heard = max(heard, commit) }
        return append.entries.isEmpty && append.previous.term == message.term && commit > heard
            && answer?.payload == .appendAccepted(append.previous.index)
    }
}
