import Raft
import Replication

/// Writes the log, so that ticks and heartbeats never wait for a disk. It makes one write and one sync for
/// all that the replica has gathered during the one before.
package struct JournalWorker: ~Copyable {
    /// Nil once the log is closed.
    private var journaler: Journaler?
    package private(set) var isStopping = false

    package init(_ journaler: consuming Journaler) { self.journaler = consume journaler }

    /// Returns when the disk has done what the input asks for.
    package mutating func take(_ input: JournalInput, into outbox: inout Outbox) throws(MemberFailure) {
        switch input {
        case .write(let write):
            try journaler?.save(write)
            outbox.send(.replica(.event(.persisted(write.sequence))))
        case .snapshot(let metadata): try journaler?.record(metadata, into: &outbox)
        case .claims(let indexes, let followSnapshot):
            try journaler?.keep(indexes, areBounded: !followSnapshot)
        case .stop: isStopping = true
        }
    }

    /// Closes the log.
    package mutating func end() throws(MemberFailure) {
        if let journaler = journaler.take() { try journaler.close() }
    }
}
