import Raft
import Replication
import Store
@_exported import Time

/// What arrives at the replica thread.
package enum ReplicaInput: Sendable {
    /// The proposals of one pass of one event loop.
    case proposals([ProposedEntry])
    case event(Replica.Event)
    /// From other members, in the order of arrival.
    case messages([Message])
    /// Another member runs this version of etcd, or this server for nil. It comes before its messages.
    case met(MemberID, etcd: ClusterVersion?)
    /// `MemberStatus.progress` is needed now. Otherwise it is as old as the last tick.
    case publishProgress
    /// Another member is sending the snapshot at this index; nil when none is any more. It has made no
    /// progress for the time `idle`.
    case receiving(snapshot: LogIndex?, idle: Duration)
    /// The members from which a stream is up.
    case connected(Set<MemberID>)
    /// The answer to `SnapshotInput.wantedForPeer`.
    case snapshotForPeer(PeerSnapshot)
    /// The database has reached this position, and its file is complete or left out. The log has to record
    /// it.
    case record(SnapshotMetadata)
    /// The segments that were kept for the archive can go, without waiting for the next snapshot.
    case archiveAdvanced
    /// The `Scrubber` has found the log damaged, and the member is to heal.
    case logDamaged(reason: String)
    case stop
}

/// What arrives at the apply thread, in the order the replica decided it.
package enum ApplyInput: Sendable {
    /// Entries that this member has learned at that time to be committed.
    case committed([Entry], at: MonotonicTime)
    /// The state has to be replaced by the snapshot file of this position, which the log has recorded.
    case restore(SnapshotMetadata)
    /// Readers that may go on when their index is applied.
    case readable([ReadState])
    case stop
}

/// What arrives at the journal thread.
package enum JournalInput: Sendable {
    case write(Write)
    /// A checkpoint has to be recorded, and then older segments may be removed.
    case snapshot(SnapshotMetadata)
    /// Other members need the entries from these indexes on, in place of those named before.
    case claims([LogIndex], followSnapshot: Bool)
    case stop
}

/// What arrives at the snapshot thread.
package enum SnapshotInput: Sendable {
    /// A snapshot is due, of the state at this index or later.
    case wanted(LogIndex)
    /// Another member needs a snapshot, because the WAL no longer has the entries it lacks. Answered once, by
    /// a `PeerSnapshot`.
    case wantedForPeer(PeerSnapshots.Want)
    /// The file that was given for this member is no longer needed.
    case sent(to: MemberID)
    /// A snapshot from the leader is recorded and has replaced the state.
    case received(SnapshotMetadata)
    /// Everything that was applied at the time of the request is in the database.
    case flushed
    /// The log has recorded the snapshot, and older files may be removed.
    case recorded(SnapshotMetadata)
    /// The `Scrubber` has found that this snapshot cannot be used.
    case damaged(EntryID)
    case stop
}

/// The answer to `SnapshotInput.wantedForPeer`.
package enum PeerSnapshot: Sendable {
    /// This file is complete and recorded. It is kept until `SnapshotInput.sent`.
    case ready(MemberID, path: String, SnapshotMetadata)
    /// No file could be written, or the member was removed.
    case failed(MemberID)
}
