import MVCC
import Raft

/// Why the state machine cannot go on. The member must stop.
package enum ApplyError: Error, Equatable, CustomStringConvertible {
    /// The database has failed.
    case keyspace(MVCCError)
    case entry(InapplicableEntry)

    package var description: String {
        switch self {
        case .keyspace(let error): "\(error)"
        case .entry(let entry): entry.description
        }
    }
}

/// A committed entry that this release cannot apply. Passing over it would leave this member with another
/// state than those that can.
package struct InapplicableEntry: Sendable, Equatable, CustomStringConvertible {
    package enum Reason: String, Sendable {
        case unreadable = "it cannot be decoded"
        case unknownRequest = "it is a kind of request that this release does not know"
        case jointChange = "it is a joint change of the membership, which this release does not make"
    }

    package var index: LogIndex
    package var reason: Reason

    package var description: String {
        "entry \(index.rawValue) of the WAL cannot be applied: \(reason.rawValue). Other members may have "
            + "applied it. If a later release wrote it, use that release on this data directory; otherwise "
            + "replace the member, or restore the cluster from a backup if all members stop here"
    }
}
