import Raft

/// Keeps proposals for which there is no leader, or whose leader is full or is handing over its leadership,
/// until there is one that accepts them or their time is over.
struct ProposalBacklog {
    struct Batch {
        var entries: [ProposedEntry]
        var origin: Origin
        var arrival: UInt64

        /// About the memory that it takes.
        var bytes: Int { entries.reduce(0) { $0 + $1.data.count + 64 } }
    }

    enum Origin: Equatable {
        case local
        /// Another member, which gets no answer. `term` is the only one in which its proposals may enter the
        /// log, or nil for any.
        case forwarded(term: Term?)
    }

    private let limits: Replica.Limits
    private var batches: [Batch] = []
    private var bytes = 0

    init(limits: Replica.Limits) { self.limits = limits }

    var isEmpty: Bool { batches.isEmpty }

    /// Keeps a batch, or refuses it when too many proposals wait.
    mutating func add(_ entries: [ProposedEntry], at tick: UInt64, refused: inout [Refusal]) {
        if bytes >= limits.backlogBytesMax {
            for entry in entries { refused.append(Refusal(tag: entry.tag, reason: .tooManyRequests)) }
            return
        }
        keep(entries, .local, at: tick)
    }

    /// Keeps proposals that another member has sent to this one as its leader. Drops them when too many wait.
    mutating func add(forwarded data: [[UInt8]], term: Term?, at tick: UInt64) {
        if bytes >= limits.backlogBytesMax { return }
        keep(data.map { ProposedEntry(tag: 0, data: $0) }, .forwarded(term: term), at: tick)
    }

    private mutating func keep(_ entries: [ProposedEntry], _ origin: Origin, at tick: UInt64) {
        // A proposal that is made again is older than those that wait.
        let place = batches.lastIndex { $0.arrival <= tick }.map { $0 + 1 } ?? 0
        batches.insert(Batch(entries: entries, origin: origin, arrival: tick), at: place)
        bytes += batches[place].bytes
    }

    /// Returns all batches, the oldest first, and forgets them.
    mutating func take() -> [Batch] {
        let taken = batches
        batches.removeAll()
        bytes = 0
        return taken
    }

    /// Refuses proposals that have waited too long: their clients have given up.
    mutating func expire(at tick: UInt64, refused: inout [Refusal]) {
        while let oldest = batches.first, tick - oldest.arrival >= limits.requestTicks {
            for entry in oldest.entries where oldest.origin == .local {
                refused.append(Refusal(tag: entry.tag, reason: .dropped(.noLeader)))
            }
            bytes -= oldest.bytes
            batches.removeFirst()
        }
    }
}
