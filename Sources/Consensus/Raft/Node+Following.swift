extension Node {
    /// An append, heartbeat or snapshot of the current term: its sender leads.
    mutating func receiveFromLeader(_ message: Message) {
        invariant(
            role != .leader,
            "Another member says that it leads in term \(term.rawValue), in which this member leads.")
        if role == .follower {
            leader = message.from
            clock.sinceContact = 0
        } else {
            becomeFollower(term: term, leader: message.from)
        }
        clock.sinceCluster = 0
        if healing != nil, distrusts(message) { return }
        if let adoptedSnapshot { acknowledge(adoptedSnapshot, on: message) }
        switch message.payload {
        case .append(let append):
            // A follower that is full drops the append, and rejects those behind it. The leader then sends
            // one append for each heartbeat. It would repeat a rejected one at once.
            if hasRoom() || append.previous.index > log.last { take(append, from: message.from) }
        case .heartbeat where healing?.amnesia == .everything:
            // Its commit index may rest on forgotten entries, and its context would confirm a read.
            send(.heartbeatResponse(context: []), to: message.from, revealing: .ballot)
        case .heartbeat(let commit, _) where commit > log.last:
            loss = LogLoss(leader: message.from, acknowledged: commit, last: log.last)
        case .heartbeat(let commit, let context):
            log.commit(through: commit)
            if let durable = message.remarks.durable {
                receipt.leaderDurable = max(receipt.leaderDurable, durable)
            } else {
                send(.heartbeatResponse(context: context), to: message.from, revealing: .nothing)
            }
        case .snapshot(let metadata): take(metadata, from: message.from)
        default: fatalError("A message that no leader sends was handled as a leader's.")
        }
        if loss == nil { commitWithLeader() }
    }

    /// Whether a follower takes more entries. Once it is full it waits until half of them are applied and
    /// durable, because the leader sends a whole window again. It never waits for entries to be committed.
    private mutating func hasRoom() -> Bool {
        let bytesMax = settings.limits.unappliedBytesMax / 2 * 3
        let waiting = max(log.applied < log.committed ? log.unappliedBytes : 0, log.unpersistedBytes)
        applying.isFull = waiting > (applying.isFull ? bytesMax / 2 : bytesMax)
        return !applying.isFull
    }

    private mutating func take(_ append: Message.Append, from leader: MemberID) {
        if append.previous.index < log.committed {
            if append.entries.contains(where: { partsHistory($0.id, of: leader) }) { return }
            // The message is old or was repeated. The committed entries are equal in any case (Raft §5.4).
            return acceptAppend(through: log.committed, from: leader)
        }
        guard log.contains(append.previous) else { return reject(append, from: leader) }
        guard append.isContiguous else { return }
        let entries = append.entries
        var known = 0
        while known < entries.count, log.contains(entries[known].id) { known += 1 }
        if known < entries.count {
            let before = LogIndex(entries[known].index.rawValue - 1)
            if before < log.last {
                log.truncate(after: before)
                outbox.truncate(after: before)
            }
            log.reserve(entries.count - known)
            for entry in entries[known...] { log.append(entry) }
        }
        let last = append.previous.index + UInt64(entries.count)
        log.commit(through: min(append.commit, last))
        acceptAppend(through: last, from: leader)
    }

    /// Notes a `LogLoss` if the leader has this entry where another one is committed here.
    private mutating func partsHistory(_ id: EntryID, of leader: MemberID) -> Bool {
        guard id.index <= log.committed, id.term > Term(0),
            log.term(at: id.index).map({ $0 != id.term }) ?? (id.term > log.compacted.term)
        else { return false }
        loss = LogLoss(leader: leader, acknowledged: log.committed, last: log.last, contradicted: id.index)
        return true
    }

    private mutating func reject(_ append: Message.Append, from leader: MemberID) {
        if partsHistory(append.previous, of: leader) { return }
        let hint = log.conflict(at: append.previous) ?? log.compacted
        let answer = Message.Payload.appendRejected(rejected: append.previous.index, hint: hint)
        send(answer, to: leader, revealing: .nothing)
    }

    /// Takes a snapshot whose sender has lost its leadership during the transfer. Its state is committed, so
    /// every later leader has it too.
    mutating func adopt(_ metadata: SnapshotMetadata, sentIn earlier: Term, by sender: MemberID) {
        guard role != .leader, metadata.id.index > log.committed,
            metadata.configuration.members.contains(settings.id),
            healing.map({ earlier > $0.formerTerm }) ?? true
        else { return }
        if role != .follower { becomeFollower(term: term, leader: nil) }
        adoptedSnapshot = metadata.id.index
        take(metadata, from: leader ?? sender)
    }

    /// A leader that waits for the snapshot of another one sends no appends, so the acknowledgement is
    /// repeated until a heartbeat shows that it has arrived.
    private mutating func acknowledge(_ adopted: LogIndex, on message: Message) {
        guard case .heartbeat(let commit, _) = message.payload else { return }
        if commit >= adopted {
            adoptedSnapshot = nil
        } else {
            send(.appendAccepted(log.committed), to: message.from, revealing: .log)
        }
    }

    private mutating func take(_ metadata: SnapshotMetadata, from leader: MemberID) {
        guard metadata.id.index > log.committed else {
            return send(.appendAccepted(log.committed), to: leader, revealing: .log)
        }
        if log.contains(metadata.id) {
            // The log has all entries of the snapshot, and only the commit index was behind.
            log.commit(through: metadata.id.index)
            return send(.appendAccepted(log.committed), to: leader, revealing: .log)
        }
        // This member is not in the configuration of the snapshot, so the snapshot is not for it.
        guard metadata.configuration.members.contains(settings.id) else {
            let answer = Message.Payload.appendRejected(rejected: metadata.id.index, hint: log.lastID)
            return send(answer, to: leader, revealing: .ballot)
        }
        log.reset(to: metadata.id)
        outbox.forgetPending()
        applying.begin(restore: metadata)
        takeConfiguration(metadata.configuration, at: metadata.id.index, refusal: nil)
        send(.appendAccepted(log.last), to: leader, revealing: .log)
    }
}

extension Message.Append {
    /// Whether the indexes follow `previous` without a gap and the terms never fall, as in every log.
    fileprivate var isContiguous: Bool {
        var before = previous
        for entry in entries {
            if entry.index.rawValue != before.index.rawValue + 1 || entry.term < before.term { return false }
            before = entry.id
        }
        return true
    }
}
