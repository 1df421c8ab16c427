import Backend
import Journal
import MVCC
import Raft
import Store
import Transfer

/// The state of a member before its threads are started.
package struct Boot: ~Copyable {
    var log: DurableLog
    package let metadata: LogMetadata
    package let start: Node.Start
    /// The index of the last checkpoint, or 0 if there is none.
    package internal(set) var lastSnapshot = LogIndex(0)
    /// The newest snapshot with a sound file that the WAL continues, or nil.
    package internal(set) var newestFile: SnapshotMetadata?
    /// See `LogOutline.foundation`.
    package internal(set) var foundation = LogIndex(0)
    /// Set while the member may lack answered writes, and has not seen what its cluster does about that.
    package internal(set) var bumpMark: BumpMark?
    /// Whether --force-new-cluster has changed the WAL at this start.
    package internal(set) var isForced = false
    package let environment: Environment
    package let keyspace: Keyspace
    package let state: StoredState
    /// The other members as they are known before the log names them.
    package let founders: [ClusterMember]

    init(
        _ log: consuming DurableLog, _ database: OpenDatabase, _ start: Node.Start, founders: [ClusterMember]
    ) {
        (metadata, self.start, self.founders) = (log.metadata, start, founders)
        (environment, keyspace, state) = (database.environment, database.keyspace, database.state)
        self.log = log
    }

    /// Whether the member has to get something back from the others before it is whole.
    package var isHealing: Bool {
        if case .restart(let restart) = start { restart.amnesia != nil } else { false }
    }

    /// The last entry that the member may have applied before this start, as far as its WAL tells.
    package var lastLogged: LogIndex {
        guard case .restart(let restart) = start else { return LogIndex(0) }
        return restart.entries.last?.index ?? restart.compacted.index
    }

    /// The members that a forced start has removed by entries which may not be applied yet. They are of
    /// another history, so the member must not connect to them meanwhile.
    package var forcedOut: Set<MemberID> {
        guard case .restart(let restart) = start else { return [] }
        return Set(ForcedRemoval.all(in: restart.entries).keys)
    }

    /// Returns the log. New records are appended to it.
    package consuming func intoLog() -> DurableLog { log }
}

/// A member without a log: its identity, and the other members of its cluster.
package struct Newcomer {
    let identity: LogMetadata
    let start: Node.Start
    package let others: [ClusterMember]

    package init(localID: MemberID, clusterID: UInt64, start: Node.Start, members: [ClusterMember]) {
        identity = LogMetadata(memberID: localID, clusterID: clusterID)
        self.start = start
        others = members.filter { $0.id != localID }
    }
}
