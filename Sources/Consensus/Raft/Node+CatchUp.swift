/// Asks the driver for committed entries that have left the memory, for a member that lacks them.
package struct LogRead: Equatable, Sendable {
    /// What the driver has found in the WAL.
    package enum Result: Equatable, Sendable {
        /// At least one entry, and the position that the entries follow.
        case entries([Entry], previous: EntryID)
        /// The WAL cannot continue a log that ends before this index.
        case missing(before: LogIndex)
    }

    package var member: MemberID
    /// The term of the leader that asks.
    package var term: Term
    /// The entries behind this index are wanted. It is above 0.
    package var after: LogIndex
    /// The last entry that may be returned. It is committed, and durable on this member.
    package var through: EntryID
    /// The size of the entries, as in `Node.Limits.messageBytesMax`.
    package var bytesMax: Int

    package init(member: MemberID, term: Term, after: LogIndex, through: EntryID, bytesMax: Int) {
        self.member = member
        self.term = term
        self.after = after
        self.through = through
        self.bytesMax = bytesMax
    }
}

/// A leader serves a member that is behind its memory from the WAL, one append for each read.
///
/// A member without any entry gets a snapshot instead, because it would replay the whole history.
extension Node {
    /// Entries from the WAL count so many times their size in the window. Unlike the others they take memory
    /// of their own, and a follower that is full drops those that are under way.
    private static let storedWeight = 4

    /// No entry up to this index can be sent any more, from memory or from the WAL.
    package var forgotten: LogIndex { log.forgotten }

    /// Has to be called before anything else by a driver that answers `Effects.logReads`, and whose WAL may
    /// begin before the entries of the start.
    package mutating func assumeEarlierEntries() { log.assumeEarlierEntries() }

    /// Drops the entries up to `index` from memory, as far as they are applied and durable. They are read
    /// from the WAL for a follower that needs them.
    package mutating func evict(through index: LogIndex) {
        if applying.restore == nil { log.compact(through: min(index, log.applied, log.persisted)) }
        refreshStatus()
    }

    /// The answer to an element of `Effects.logReads`.
    package mutating func logRead(_ read: LogRead, _ result: LogRead.Result, into effects: inout Effects) {
        defer { settle(into: &effects) }
        guard role == .leader, read.term == term, let place = roster.place(of: read.member) else { return }
        roster[place].isAwaitingRead = false
        switch result {
        case .missing(let index): log.forget(through: max(index, read.after + 1))
        case .entries(let entries, let previous):
            invariant(
                previous.index == read.after && entries.last.map { $0.id <= read.through } == true,
                "The WAL has returned other entries than those behind index \(read.after.rawValue).")
            // The member may have acknowledged or rejected something during the read.
            let progress = roster[place]
            guard progress.state == .replicate, !progress.isPaused, progress.next == read.after + 1 else {
                break
            }
            send(entries, after: previous, at: place, weight: Self.storedWeight)
        }
        while sendAppend(at: place, allowsEmpty: false) {}
    }

    /// Whether the entries behind `index` are in memory or may be in the WAL.
    func canContinue(after index: LogIndex) -> Bool {
        index >= log.compacted.index || index >= max(log.forgotten, LogIndex(1))
    }

    /// Whether the next append to this member would follow an entry that has left the memory.
    func isBehindMemory(_ place: Int) -> Bool { roster[place].next <= log.compacted.index }

    /// Does what `sendAppend` does, for a member that is behind the memory.
    mutating func catchUp(at place: Int) -> Bool {
        let (member, previous) = (roster[place].id, LogIndex(roster[place].next.rawValue - 1))
        guard canContinue(after: previous) else { return sendSnapshot(at: place) }
        if roster[place].state == .probe {
            // Every member answers an append at the beginning of the log with its commit index, up to which
            // the logs agree. A search for the last common entry would read a segment for each step.
            let question = Message.Append(previous: .zero, entries: [], commit: LogIndex(0))
            send(.append(question), to: member, revealing: .ballot)
            roster[place].sent(last: nil, bytes: 0, commit: LogIndex(0))
            return true
        }
        if !roster[place].isAwaitingRead {
            roster[place].isAwaitingRead = true
            leading.logReads.append(
                LogRead(
                    member: member, term: term, after: previous, through: log.compacted,
                    bytesMax: settings.limits.messageBytesMax))
        }
        return false
    }
}
