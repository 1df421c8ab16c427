import Raft
import Replication

/// Checks one start of a member against the rules by which followers commit before their leader. A client
/// would notice a breach only if the power failed or the leader changed at that very moment.
struct DurableChecker {
    /// The highest commit index that a leader has told this member.
    private var heard = LogIndex(0)
    /// The entries that it has sent as a leader, and that only a leader may commit.
    private var reserved: [LogIndex] = []

    mutating func noteArrival(of message: Message) {
        switch message.payload {
        case .append(let append): heard = max(heard, append.commit)
        case .heartbeat(let commit, _): heard = max(heard, commit)
        case .snapshot(let metadata): heard = max(heard, metadata.id.index)
        default: break
        }
    }

    /// What is wrong with this message of the member, or nil.
    mutating func verdict(on message: Message, of running: Running) -> String? {
        let status = running.replica.status
        if status.healing != nil, message.remarks.takesDurable {
            return "\(message.from.hex) heals, and offers to commit with its leader"
        }
        guard status.role == .leader, status.term == message.term else { return nil }
        reserved.removeAll { $0 <= status.committed }
        if case .append(let append) = message.payload {
            for entry in append.entries
            where entry.index > reserved.last ?? status.committed
                && (entry.term != status.term || !entry.writesKeys)
            {
                reserved.append(entry.index)
            }
        }
        guard let told = message.remarks.durable, told > status.committed else { return nil }
        let voters = running.replica.configuration.voters
        let flaw: String? =
            if told > running.synced ?? told {
                "which it has not synced"
            } else if voters.count(where: [message.from, message.to].contains) <= voters.count / 2 {
                "with which it is no majority"
            } else if reserved.contains(where: { $0 <= told }) {
                "although one of them is no write of keys in its term"
            } else {
                nil
            }
        return flaw.map { "leader \(message.from.hex) lets \(message.to.hex) commit \(told.rawValue), \($0)" }
    }

    /// Forgets the entries of an earlier term as the leader.
    mutating func beginTerm() { reserved = [] }

    /// Whether the follower has just committed entries of which no leader has said so.
    func hasCommittedAlone(_ running: Running, since before: Node.Status) -> Bool {
        let status = running.replica.status
        return before.role == .follower && status.role == .follower
            && status.committed > max(before.committed, heard)
    }

    /// What is wrong with such a commit, or nil.
    func verdict(onCommitOf running: Running) -> String? {
        let status = running.replica.status
        if status.healing != nil { return "commits while it heals" }
        return status.committed > running.synced ?? status.committed ? "commits what it has not synced" : nil
    }
}

extension Entry {
    /// Whether it is an InternalRaftRequest {4 put, 5 delete_range, 6 txn}.
    var writesKeys: Bool {
        var reader = MessageReader(data[...])
        while kind == .normal, let (field, _) = reader.next() {
            if (4...6).contains(field) { return true }
        }
        return false
    }
}
