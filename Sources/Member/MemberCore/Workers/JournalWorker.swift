import Raft
import Replication

/// Writes the log of a member with peers, so that heartbeats never wait for a disk.
///
/// It has nothing to do until the `ReplicaWorker` gives it the log. Then it makes one write and one sync for
/// all that the replica has gathered during the one before.
package struct JournalWorker: ~Copyable {
    private var journaler: Journaler?
    package private(set) var isStopping = false

    package init() { journaler = nil }

    /// Returns when the disk has done what the input asks for.
    package mutating func take(_ input: JournalInput, into outbox: inout Outbox) throws(MemberFailure) {
        switch input {
        case .adopt(let transfer): journaler = transfer.take()
        case .write(let write):
            try journaler?.save(write)
            outbox.send(.replica(.event(.persisted(write.sequence))))
        case .snapshot(let metadata): try journaler?.record(metadata, into: &outbox)
        case .claims(let indexes): try journaler?.keep(indexes)
        case .stop: isStopping = true
        }
    }

    /// Closes the log if this worker has got it.
    package mutating func end() throws(MemberFailure) {
        if let journaler = journaler.take() { try journaler.close() }
    }
}
