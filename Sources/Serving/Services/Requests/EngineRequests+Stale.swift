import HTTP
import MVCC
import Net
import Raft
import Replication

/// Calls that etcd answers from a member's own state, and that wait for a ReadIndex here: a backup, a hash,
/// and a serializable read of a revision that this member lacks. Any member may be behind a write that a
/// client was answered, the leader too. Without a majority they are answered all the same.
extension EngineRequests {
    /// Whether a read of this revision has to wait. The revision 0 is the newest that this member has.
    @inline(__always) func isAhead(_ revision: Int64) -> Bool {
        revision > 0 && revision > context.keyspace.currentRevision && !context.engine.decidesAlone
            && !isKnownToBeCutOff
    }

    var isKnownToBeCutOff: Bool {
        let status = context.engine.status
        return status.leader == nil && status.health.unavailability == .cutOff
    }

    /// Takes out the reads that have waited for a majority in vain. Has to be called at each tick.
    ///
    /// A member that only has to catch up keeps them waiting. The others end within an election timeout, and
    /// leave their clients half of their time.
    func takeUnconfirmedReads() -> [PendingRead] {
        if reads.count == 0 { return [] }
        let status = context.engine.status
        if status.leader != nil, context.engine.lacksReadIndex || status.applied < status.committed {
            return []
        }
        let (now, patience) = (now, context.limits.electionTimeout * 9 / 10)
        return reads.remove { read, asked in
            guard read.mayBeStale, let (call, _) = read.call else { return false }
            return now - asked >= min(patience, call.deadline.map { ($0 - asked) / 2 } ?? patience)
        }
    }

    /// Ends the reads that have timed out. A backup or a hash has no timeout while its member catches up.
    func expireReads() {
        for read in reads.removeExpired(now: now) {
            if case .maintenance(let call, _, _) = read, call.isOpen,
                context.engine.status.health.expectedWait.isFinite
            {
                reads.gather(read)
            } else {
                fail(read, timeoutStatus())
            }
        }
    }
}
