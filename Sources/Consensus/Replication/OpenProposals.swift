import Raft

/// Keeps this member's proposals from when a leader is given them until they are committed, and finds those
/// that were lost with their leader.
///
/// A proposal that is bound to a term enters the log in that term or never. Terms do not fall along the log.
/// So once an entry of a later term is committed, and the proposal was not before it, it never will be: it
/// can be proposed again and still counts once.
///
/// Invariant: a proposal is returned as lost only if every entry that was committed since it was made has
/// been seen here.
struct OpenProposals {
    /// Proposals that were made together.
    struct Batch {
        var entries: [ProposedEntry]
        /// The tick at which their clients have asked.
        var arrival: UInt64
    }

    private struct Proposal {
        var entry: ProposedEntry
        /// The only term in which it can enter the log.
        var term: Term
        var arrival: UInt64
        /// The number of its batch, and its place there.
        var order: (batch: UInt64, place: Int)
    }

    /// Clients do not choose the ids, so one multiplication spreads them well enough. `Dictionary` calls
    /// `_rawHashValue` instead of SipHash.
    private struct Key: Hashable {
        let id: UInt64

        func _rawHashValue(seed: Int) -> Int { Int(truncatingIfNeeded: (id &* 0x9e37_79b9_7f4a_7c15) >> 32) }
    }

    private let limits: Replica.Limits
    private let requestID: Replica.Settings.RequestID
    private var open: [Key: Proposal] = [:]
    private var bytes = 0
    private var batchCount: UInt64 = 0
    /// The last committed entry that was seen.
    private var seen: EntryID

    /// `applied` is the entry behind which the committed ones will follow.
    init(after applied: LogIndex, limits: Replica.Limits, requestID: @escaping Replica.Settings.RequestID) {
        seen = EntryID(term: Term(0), index: applied)
        self.limits = limits
        self.requestID = requestID
    }

    /// Notes proposals that the leader of `term` was given.
    mutating func add(_ entries: [ProposedEntry], term: Term, arrival: UInt64) {
        batchCount += 1
        for (place, entry) in entries.enumerated() where bytes + entry.data.count <= limits.openBytesMax {
            guard let id = requestID(entry.data) else { continue }
            let proposal = Proposal(entry: entry, term: term, arrival: arrival, order: (batchCount, place))
            bytes += entry.data.count
            bytes -= open.updateValue(proposal, forKey: Key(id: id))?.entry.data.count ?? 0
        }
    }

    /// Takes the committed entries, of which the first may have been seen before. Returns the proposals that
    /// they prove to be lost, the oldest first, and forgets them.
    mutating func lost(by committed: [Entry]) -> [Batch] {
        guard let last = committed.last?.id, last.index > seen.index else { return [] }
        let before = seen
        seen = last
        if open.isEmpty { return [] }
        var expected = before.index + 1
        for entry in committed where entry.index > before.index {
            // A snapshot has taken the place of the missing entries, and any proposal may be in it.
            if entry.index != expected { remove { _ in true } }
            expected = entry.index + 1
            guard entry.kind == .normal, let id = requestID(entry.data) else { continue }
            bytes -= open.removeValue(forKey: Key(id: id))?.entry.data.count ?? 0
        }
        guard last.term > before.term else { return [] }
        var batches: [Batch] = []
        var number: UInt64?
        for proposal in remove(where: { $0.term < last.term }).sorted(by: { $0.order < $1.order }) {
            if proposal.order.batch != number {
                batches.append(Batch(entries: [], arrival: proposal.arrival))
            }
            number = proposal.order.batch
            batches[batches.count - 1].entries.append(proposal.entry)
        }
        return batches
    }

    /// Forgets the proposals whose clients were told that their time is over.
    mutating func expire(at tick: UInt64) {
        let ticksMax = limits.requestTicks
        remove { tick - $0.arrival >= ticksMax }
    }

    @discardableResult
    private mutating func remove(where isMeant: (Proposal) -> Bool) -> [Proposal] {
        var removed: [(key: Key, value: Proposal)] = []
        for pair in open where isMeant(pair.value) { removed.append(pair) }
        for (key, proposal) in removed {
            open[key] = nil
            bytes -= proposal.entry.data.count
        }
        return removed.map(\.value)
    }
}
