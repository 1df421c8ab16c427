import Raft
import Replication
import Store
import Time

/// What the workers of a member want others to know. The driver delivers the letters in their order after
/// every call of a worker, and then empties the outbox.
package struct Outbox: Sendable {
    package private(set) var letters: [Letter] = []

    package init() {}

    mutating func send(_ letter: consuming Letter) { letters.append(letter) }

    /// Keeps the memory, so that a steady flow allocates nothing.
    package mutating func removeAll() { letters.removeAll(keepingCapacity: true) }
}

/// A message of a worker. The driver must not lose it, unless its case says what to do instead.
package enum Letter: Sendable {
    case replica(ReplicaInput)
    /// The replica needs a turn, because it may be waiting for the applied index in `MemberStatus`.
    case wakeReplica
    /// Readers may be answered like `readsDropped` instead, while too many wait.
    case apply(ApplyInput)
    case journal(JournalInput)
    case snapshot(SnapshotInput)
    /// For the `CatchUpWorker`.
    case catchUp(LogRead)

    /// Something was applied, and has to be flushed into the database in time.
    case flushLater
    /// Everything applied so far is needed in the database. Answered by `SnapshotInput.flushed`.
    case flushForSnapshot

    /// Messages for other members, none of them a snapshot. They may be lost.
    case messages([Message])
    /// A snapshot message and the file that holds its state. However the transfer ends, the driver answers
    /// with the event `snapshotSent` and with `SnapshotInput.sent`, unless a later one has superseded it.
    case snapshotMessage(Message, path: String)
    case membershipChanged

    /// The results of one turn of the apply worker for the event loop of this number.
    case answers(AppliedBatch, loop: Int)
    case refused(Refusal)
    /// No leader has answered these requests for a read point.
    case readsDropped([UInt64])
    /// This member knows another leader than before, or none.
    case leaderChanged
    /// A received snapshot has replaced the state. Requests in the entries that it contains get no answer.
    case restored
}

/// What one turn of the apply worker means to one event loop.
package struct AppliedBatch: Sendable {
    package var replies: [Reply] = []
    /// When the last of their entries was applied.
    package var applied = MonotonicTime(nanoseconds: 0)
    package var readable: [UInt64] = []
    /// The current revision, if it has changed or the state was replaced, and if the loop has watchers.
    package var visible: Int64?

    package init() {}
}
