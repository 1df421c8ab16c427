import Raft
import Wire

/// The store after one entry of the log.
package struct Moment: Equatable, Sendable {
    package var index: LogIndex
    package var revision: Int64
    /// The compacted revision, or -1.
    package var compacted: Int64
    /// When the member that archives had applied the entry, by its own clock.
    package var time: Timestamp

    package init(index: LogIndex, revision: Int64, compacted: Int64, time: Timestamp) {
        self.index = index
        self.revision = revision
        self.compacted = compacted
        self.time = time
    }
}

/// Entries that were applied together, and the moment after the last of them.
package struct Batch: Equatable, Sendable {
    /// Consecutive.
    package var entries: [Entry]
    package var end: Moment
    /// True if all that is known of some entries is that they were applied before the time of `end`.
    var isLate = false

    package init(_ entries: [Entry], end: Moment) {
        self.entries = entries
        self.end = end
    }

    /// About the bytes of memory that it keeps.
    package var size: Int { entries.reduce(Limits.overhead) { $0 + $1.data.count + Limits.overhead } }

    /// The batch without its entries up to `index`.
    func after(_ index: LogIndex) -> Batch {
        guard let first = entries.first, first.index <= index else { return self }
        var rest = self
        rest.entries = Array(entries.drop { $0.index <= index })
        return rest
    }
}

extension Entry {
    /// A request has an id of its own, so two logs that have it are of one history up to there. The entries
    /// of elections and of a founding are the same in many histories.
    var isRequest: Bool { kind == .normal && !data.isEmpty }

    /// Requests about users count as equal by their headers, because release 1.6.0 has left their passwords
    /// in the archive.
    static func areOfOneHistory(_ one: Entry, _ other: Entry) -> Bool {
        one == other || one.id == other.id && one.authHeader != nil && one.authHeader == other.authHeader
    }

    /// The header of an InternalRaftRequest that logs in, adds a user or changes a password.
    private var authHeader: [UInt8]? {
        guard let fields = try? Fields(decoding: data), [1012, 1100, 1103].contains(where: fields.has) else {
            return nil
        }
        return fields.bytes(100)
    }
}

/// The moment that a restore asks for.
package enum Target: Equatable, Sendable {
    case newest
    /// The last moment before a further write to the keys, or a compaction, followed this revision.
    case revision(Int64)
    /// The last moment that is not later.
    case time(Timestamp)
}
