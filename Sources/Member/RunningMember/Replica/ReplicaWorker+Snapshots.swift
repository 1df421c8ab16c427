import Raft
import Replication

/// Finds the file for each snapshot that Raft wants to send, and keeps the entries behind it.
extension ReplicaWorker {
    /// Keeps the message until the snapshot worker has a file for it.
    mutating func askForFile(of message: Message, _ named: SnapshotMetadata, into outbox: inout Outbox) {
        snapshotsAsked[message.to] = message
        // The segments before the newest snapshot may be gone before a claim reaches the journal thread.
        let kept = max(replica.forgotten, claims.recorded)
        // An older state may have a cluster version on which etcd ends, or entries behind it may.
        let reaching = etcdPeers.contains(message.to) ? max(named.id.index, kept) : kept
        claims.sendsSnapshot(at: reaching, to: message.to)
        let want = PeerSnapshots.Want(member: message.to, reaching: reaching, named: named.id.index)
        outbox.send(.snapshot(.wantedForPeer(want)))
    }

    mutating func take(_ answer: PeerSnapshot, into outbox: inout Outbox) {
        switch answer {
        case .ready(let member, let path, let metadata):
            guard var message = snapshotsAsked.removeValue(forKey: member) else { return }
            // The receiver ignores messages of an earlier term. The present leader sends it what it needs.
            let now = replica.status
            guard now.role == .leader, now.term == message.term else {
                return snapshotFailed(for: member, into: &outbox)
            }
            message.payload = .snapshot(metadata)
            claims.sendsSnapshot(at: metadata.id.index, to: member)
            outbox.send(.snapshotMessage(message, path: path))
        case .failed(let member):
            snapshotsAsked[member] = nil
            snapshotFailed(for: member, into: &outbox)
        }
    }

    private mutating func snapshotFailed(for member: MemberID, into outbox: inout Outbox) {
        claims.snapshotFailed(for: member)
        replica.handle(.snapshotSent(to: member, hasArrived: false), into: &effects)
        outbox.send(.snapshot(.sent(to: member)))
    }
}
