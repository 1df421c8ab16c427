import Net
import Raft
import Replication
import Services

/// Carries the letters of the workers to the mailboxes of the threads.
extension Switchboard {
    /// Delivers all letters in their order, and empties the outbox.
    package func deliver(_ outbox: inout Outbox) {
        if outbox.letters.isEmpty { return }
        for letter in outbox.letters { deliver(letter) }
        outbox.removeAll()
    }

    package func deliver(_ letter: Letter) {
        switch letter {
        case .replica(let input): deliver(input, to: replica)
        case .wakeReplica: replicaBell.ring()
        case .apply(.readable(let readers)):
            if !apply.push(.readable(readers), below: Self.readersMax) { drop(reads: readers.map(\.token)) }
        case .apply(let input): deliver(input, to: apply)
        case .journal(let input): deliver(input, to: journal)
        case .snapshot(let input): deliver(input, to: snapshot)
        case .catchUp(let request): deliver(.read(request), to: catchUp)
        case .flushLater: if flushDemand.hasRisen { flushBell.ring() }
        case .flushForSnapshot: deliver(.forSnapshot, to: flush)
        case .messages(let messages):
            if peers.push(.send(messages)) { return }
            for member in Set(messages.map(\.to)).sorted() { replica.push(.event(.unreachable(member))) }
        case .snapshotMessage(let message, let path):
            if !peers.push(.sendSnapshot(message, path: path)) {
                snapshotSent(to: message.to, hasArrived: false)
            }
        case .membershipChanged: deliver(.membershipChanged, to: peers)
        case .answers(let batch, let loop):
            if let box = mailbox(loop: loop) { deliver(.applied(batch), to: box) }
        case .refused(let refusal): tell(waiterOf: refusal.tag, .dropped([refusal.tag], refusal.reason))
        case .readsDropped(let tokens): drop(reads: tokens)
        case .leaderChanged: tellLoops(.leaderChanged)
        case .restored: deliver(.restored, to: peersAnswers)
        }
    }

    /// Reports the end of a transfer to the replica, and to the thread that keeps its file.
    package func snapshotSent(to member: MemberID, hasArrived: Bool) {
        deliver(.event(.snapshotSent(to: member, hasArrived: hasArrived)), to: replica)
        deliver(.sent(to: member), to: snapshot)
    }

    private func drop(reads tokens: [UInt64]) {
        for token in tokens { tell(waiterOf: token, .readsDropped([token])) }
    }
}
