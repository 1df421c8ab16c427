import Raft
import Store

/// Checks that the answers to clients are linearizable (Herlihy and Wing 1990), by the order of the log.
///
/// The log gives one order of all writes, and each answer names its revision, so no search is needed. A
/// history is linearizable if every answer equals that of the model at the same place of the order, and if
/// the order agrees with real time. For the latter each call notes at its beginning the last place of all
/// answers so far. Its own place must be behind that.
struct CallChecker {
    /// The last place of all answers so far. A later call must see everything up to there.
    struct Horizon {
        /// The last position in the log of a write that was answered.
        var index = LogIndex(0)
        /// The highest revision that a linearizable answer named.
        var revision: Int64 = 1
        /// The highest revision at which a compaction was answered.
        var compacted: Int64 = -1
    }

    var horizon = Horizon()
    private(set) var answered = 0
    private(set) var unknown = 0
    private(set) var reads = 0

    /// Why this answer to a write cannot be right; nil when it can.
    mutating func verdict(
        on answer: Answer, to proposal: Referee.Proposal?, begunAt begun: Horizon
    ) -> String? {
        switch answer {
        case .unknown:
            unknown += 1
            return nil
        case .dropped, .unsent: return nil
        default: break
        }
        answered += 1
        guard let decided = proposal?.decided else { return "is answered \(answer), but not in the log" }
        if decided.answer != answer { return "is answered \(answer) instead of \(decided.answer)" }
        if decided.index <= begun.index {
            return "stands at \(decided.index.rawValue), before a write answered earlier, at "
                + "\(begun.index.rawValue)"
        }
        if let revision = answer.revision, revision < begun.revision {
            return "has revision \(revision), and \(begun.revision) was read before it began"
        }
        horizon.index = max(horizon.index, decided.index)
        horizon.revision = max(horizon.revision, answer.revision ?? 1)
        if case .compact(let target, _)? = proposal?.operation, case .compacted = answer {
            horizon.compacted = max(horizon.compacted, target)
        }
        return nil
    }

    /// Why this answer to a read cannot be right; nil when it can.
    mutating func verdict(
        on answer: Answer, to query: Operation.Query, begunAt begun: Horizon, model: Model
    ) -> String? {
        switch answer {
        case .unknown, .dropped, .unsent:
            if answer == .unknown { unknown += 1 }
            return nil
        case .refused(.compacted):
            let isCompacted = query.revision > 0 && query.revision < model.compacted
            return isCompacted ? nil : "is refused as compacted, at revision \(query.revision)"
        case .refused(.futureRevision):
            // `RevisionChecker` judges a serializable read.
            let isFuture = query.revision > begun.revision || query.isSerializable
            return isFuture ? nil : "is refused as of the future, at revision \(query.revision)"
        case .range(let revision, let found):
            if let verdict = verdict(onReadAt: revision, of: .range(query), begun, model) { return verdict }
            if !query.isSerializable, query.revision > 0, query.revision < begun.compacted {
                return "reads at \(query.revision), compacted at \(begun.compacted) before"
            }
            let expected = model.find(query, at: query.revision > 0 ? query.revision : revision)
            return found == expected ? nil : "finds \(found) at \(revision) instead of \(expected)"
        default:
            return "is answered \(answer)"
        }
    }

    /// Why this answer to a Txn that only reads cannot be right; nil when it can.
    mutating func verdict(
        on answer: Answer, to transaction: Operation.Txn, begunAt begun: Horizon, model: Model
    ) -> String? {
        if [.unknown, .dropped, .unsent].contains(answer) { return nil }
        guard let revision = answer.revision else { return "is answered \(answer)" }
        let expected = model.read(transaction, at: revision)
        return verdict(onReadAt: revision, of: .transaction(transaction), begun, model)
            ?? (answer == expected ? nil : "is answered \(answer) instead of \(expected)")
    }

    private mutating func verdict(
        onReadAt revision: Int64, of operation: Operation, _ begun: Horizon, _ model: Model
    ) -> String? {
        answered += 1
        reads += 1
        if revision > model.revision { return "names revision \(revision), which is not yet" }
        if operation.isSerializable { return nil }
        if revision < begun.revision {
            return "is stale: revision \(revision), and \(begun.revision) was answered before"
        }
        horizon.revision = max(horizon.revision, revision)
        return nil
    }
}
