import EtcdAPI
import FoundationEssentials
import Wire

/// The writes that bring a range of keys back to an earlier revision. Making it changes nothing.
package struct UndoPlan {
    package let toRevision: Int64
    /// The revision of the cluster with which the past was compared.
    package let seenRevision: Int64
    private let keys: LiveKeys
    private let spool = Spool()
    private var counts: [Step.Action: Int] = [:]

    /// - Parameters:
    ///   - seen: the `seenRevision` of an earlier plan, to make the same one again. Nil takes the present.
    ///   - keepsNewer: leaves alone every key that exists, so that only deleted keys come back.
    package init(_ keys: LiveKeys, to past: Past, seen: Int64? = nil, keepsNewer: Bool) async throws {
        let newest = try await keys.header().revision
        (self.keys, toRevision, seenRevision) = (keys, past.revision, seen ?? newest)
        for revision in past.stored == nil ? [toRevision, seenRevision] : [seenRevision] {
            guard 1 <= revision, revision <= newest else { throw UndoError.future(revision, newest: newest) }
        }
        let earlier = past.stored ?? PageCursor(keys, at: toRevision, whenCompacted: .compacted(toRevision))
        let present = PageCursor(keys, at: seenRevision, whenCompacted: .outdated)
        var leases = LeaseCache(keys.client)
        var (nextOld, nextNew) = (try await earlier.next(), try await present.next())
        while true {
            var (old, new) = (nextOld, nextNew)
            if let nextOld, let nextNew, nextOld.key != nextNew.key {
                if nextOld.precedes(nextNew) { new = nil } else { old = nil }
            }
            guard var pair = old ?? new else { return }
            if old != nil { nextOld = try await earlier.next() }
            if new != nil { nextNew = try await present.next() }
            if old?.value == new?.value, old?.lease == new?.lease { continue }

            var action: Step.Action =
                new == nil ? .create : keepsNewer ? .keep : old == nil ? .delete : .change
            if action.writes, let old, try await leases.isGone(old.lease) { action = .leaseGone }
            if action != .create, action != .change { pair.value = Data() }
            pair.modRevision = new?.modRevision ?? 0
            try spool.append(pair, tag: action.rawValue)
            counts[action, default: 0] += 1
        }
    }

    package func count(of action: Step.Action) -> Int { counts[action] ?? 0 }

    package var writeCount: Int { counts.filter(\.key.writes).values.reduce(0, +) }

    /// Returns a function that gives one step after the other, in the order of the keys.
    package func steps() -> () throws -> Step? {
        let reader = Spool.Reader(spool, 0..<spool.size)
        return { try reader.next().map { Step(action: Step.Action.allCases[Int($0.tag)], pair: $0.pair) } }
    }

    /// Writes the plan. `progress` gets the number of steps that are done, and `skipped` each key that is not
    /// written after all. Once `isInterrupted` is true no further Txn is begun.
    package func apply(
        progress: (Int) -> Void = { _ in }, skipped: ([UInt8], UndoOutcome.Skip) -> Void,
        isInterrupted: () -> Bool = { false }
    ) async -> UndoOutcome {
        var writer = PlanWriter(keys.client, steps())
        do {
            while !isInterrupted(), try await writer.writeNext(skipped) {
                progress(writer.outcome.written + writer.outcome.skipped)
            }
        } catch {
            writer.outcome.error = "\(error)"
        }
        return writer.outcome
    }

    package func writeFields(_ json: inout JSONWriter, stepsMax: Int) throws {
        json.number("toRevision", toRevision)
        json.number("seenRevision", seenRevision)
        for action in Step.Action.allCases { json.number("\(action)", count(of: action)) }
        let next = steps()
        var failure: (any Error)?
        let listed = AnyIterator<Step> {
            do { return try next() } catch { failure = error }
            return nil
        }
        json.array("steps", listed.prefix(stepsMax)) { json, step in
            json.object { json in
                json.text("action", "\(step.action)")
                json.base64("key", step.key)
                if step.lease != 0 { json.text("lease", String(UInt64(bitPattern: step.lease), radix: 16)) }
            }
        }
        if let failure { throw failure }
    }
}
