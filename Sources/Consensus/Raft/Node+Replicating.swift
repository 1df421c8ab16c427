extension Node {
    /// An answer of a follower in this term.
    mutating func receiveFromFollower(_ message: Message) {
        guard let place = roster.place(of: message.from), message.from != settings.id else { return }
        roster[place].isRecentlyActive = true
        roster[place].silentTicks = 0
        roster[place].remarks = message.remarks
        switch message.payload {
        case .appendAccepted(let index):
            // No follower of this cluster can have acknowledged more than the leader has.
            if index <= log.last { accept(index, at: place) }
        case .appendRejected(let rejected, let hint):
            reject(rejected, hint: hint, at: place)
        case .heartbeatResponse(let context):
            roster[place].resume()
            // The whole window may have been lost. But each read round has a heartbeat too, and entries from
            // the WAL would fill the memory if each of them made room.
            let mayBeLost = !isBehindMemory(place) || roster[place].stalledTicks >= settings.electionTicks
            if !takeReceipt(of: message, at: place), mayBeLost { roster[place].freeFirstInflight() }
            if roster[place].match < log.last || roster[place].state == .probe {
                _ = sendAppend(at: place, allowsEmpty: true)
            }
            confirmRead(context, at: place)
        default:
            fatalError("A message that no follower sends was handled as a follower's.")
        }
        considerSuccessor(at: place)
    }

    private mutating func accept(_ index: LogIndex, at place: Int) {
        let wasPaused = roster[place].isPaused
        let isNews = roster[place].acknowledge(index)
        // A member that was asked for its commit index may name one below what it is known to have.
        let answersProbe = roster[place].match == index || isBehindMemory(place)
        guard isNews || (answersProbe && roster[place].state == .probe) else { return }
        switch roster[place].state {
        case .probe:
            roster[place].becomeReplicate()
        case .replicate:
            roster[place].freeInflights(through: index)
        case .snapshot:
            // The member need not have installed this snapshot. It is enough that the log now has the next
            // entry it needs.
            if canContinue(after: roster[place].match) { roster[place].becomeReplicate() }
        }
        let before = log.committed
        advanceCommit()
        if log.committed == before, wasPaused { _ = sendAppend(at: place, allowsEmpty: needsCommit(place)) }
        while sendAppend(at: place, allowsEmpty: false) {}
        if leading.transferee == roster[place].id, roster[place].match == log.last {
            send(.timeoutNow, to: roster[place].id, revealing: .ballot)
        }
    }

    private mutating func reject(_ rejected: LogIndex, hint: EntryID, at place: Int) {
        var meeting = hint.index
        // Members older than 3.5 send no term. Then only the index can be used.
        if hint.term.rawValue > 0 { meeting = log.conflict(at: hint)?.index ?? meeting }
        guard roster[place].reject(rejected, hint: meeting) else { return }
        if roster[place].state == .replicate { roster[place].becomeProbe() }
        _ = sendAppend(at: place, allowsEmpty: true)
    }

    /// Sends every follower what it lacks, or at least the commit index.
    mutating func broadcastAppends() {
        for place in roster.progress.indices where roster[place].id != settings.id {
            _ = sendAppend(at: place, allowsEmpty: needsCommit(place))
        }
    }

    /// A follower commits by itself what it has acknowledged and was told to be durable.
    private func needsCommit(_ place: Int) -> Bool {
        max(roster[place].toldCommit, min(roster[place].toldDurable, roster[place].match)) < log.committed
    }

    /// Sends one append, or a snapshot where the WAL begins too late; false when nothing was sent.
    mutating func sendAppend(at place: Int, allowsEmpty: Bool) -> Bool {
        if roster[place].isPaused { return false }
        let next = roster[place].next
        let previous = LogIndex(next.rawValue - 1)
        guard let previousTerm = log.term(at: previous) else { return catchUp(at: place) }
        let entries = log.entries(from: next, bytesMax: settings.limits.messageBytesMax)
        if entries.isEmpty, !allowsEmpty { return false }
        send(Array(entries), after: EntryID(term: previousTerm, index: previous), at: place, weight: 1)
        return true
    }

    /// Sends one append, which counts `weight` times its size in the window.
    mutating func send(_ entries: [Entry], after previous: EntryID, at place: Int, weight: Int) {
        let append = Message.Append(previous: previous, entries: entries, commit: log.committed)
        send(.append(append), to: roster[place].id, revealing: .ballot)
        var bytes = 0
        for entry in entries { bytes += entry.size }
        roster[place].sent(last: entries.last?.index, bytes: bytes * weight, commit: log.committed)
    }

    /// Names the state that this member has applied. The driver sends that state, or another one that the log
    /// continues and whose configuration includes the receiver.
    mutating func sendSnapshot(at place: Int) -> Bool {
        if awaitsIncomingSnapshot(at: place) { return false }
        // No snapshot is sent to a member that does not answer, because the transfer would only wait.
        guard roster[place].isRecentlyActive, roster[place].snapshotPause == 0, applying.restore == nil,
            let term = log.term(at: log.applied)
        else { return false }
        let id = EntryID(term: term, index: log.applied)
        let metadata = SnapshotMetadata(id: id, configuration: roster.configuration)
        roster[place].becomeSnapshot(id.index)
        send(.snapshot(metadata), to: roster[place].id, revealing: .ballot)
        return true
    }

    mutating func broadcastHeartbeats() {
        let context = reads.context
        for place in roster.progress.indices where roster[place].id != settings.id {
            // The commit index sent is at most the last entry that the member is known to have, because the
            // rest of its log may differ (Raft §5.3).
            let commit = min(roster[place].match, log.committed)
            send(.heartbeat(commit: commit, context: context), to: roster[place].id, revealing: .ballot)
        }
    }

    /// A message to `member` could not be delivered.
    package mutating func unreachable(_ member: MemberID, into effects: inout Effects) {
        if role == .leader, let place = roster.place(of: member) {
            roster[place].silentTicks = nil
            if roster[place].state == .replicate { roster[place].becomeProbe() }
        }
        settle(into: &effects)
    }

    /// The snapshot stream to `member` has ended.
    package mutating func snapshotSent(
        to member: MemberID, hasArrived: Bool, into effects: inout Effects
    ) {
        if let place = roster.place(of: member) { endOwnSnapshot(at: place, hasArrived: hasArrived) }
        settle(into: &effects)
    }
}
