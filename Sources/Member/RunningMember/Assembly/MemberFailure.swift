import Journal
import MVCC
import Raft
import Recovery
import Store

/// Why a running member cannot go on. The driver ends it at once, and delivers nothing more of that worker.
package enum MemberFailure: Error {
    /// The log lacks entries that this member has acknowledged.
    case logLost(LogLoss)
    /// The answer to `ReplicaInput.logDamaged`. The member promises nothing more after this.
    case logDamaged(reason: String, Promises?)
    /// What is on the disk is unknown after this, so nothing may be acknowledged any more.
    case logNotWritten(JournalError)
    case logNotClosed(JournalError)
    /// No request and no number of readers causes this: the disk has failed, or a record is damaged.
    case databaseNotRead(MVCCError)
    case databaseNotWritten(MVCCError)
    /// An entry cannot be read or is of an unknown kind. Other members may have applied it.
    case entryNotApplied(ApplyError)
    case snapshotNotInstalled(path: String, SnapshotLoadError)
}
