import EtcdAPI
import FoundationEssentials
import Wire

/// The writes that bring a range of keys back to an earlier revision. Making it changes nothing.
package struct UndoPlan {
    package let toRevision: Int64
    /// The revision of the cluster with which the past was compared.
    package let seenRevision: Int64
    let keys: LiveKeys
    private let spool = Spool()
    private var counts: [Step.Action: Int] = [:]

    /// `seen` is the `seenRevision` of an earlier plan, to make the same one again. Nil takes the present.
    ///
    /// A file that is not of this cluster's past is refused, unless the plan can only create keys.
    package init(_ keys: LiveKeys, to past: Past, seen: Int64? = nil, _ scope: UndoScope) async throws {
        let header = try await keys.header()
        let newest = header.revision
        (self.keys, toRevision, seenRevision) = (keys, past.revision, seen ?? newest)
        let own = [past.stored == nil ? toRevision : nil, seen, scope.revisions?.ranges.last?.upperBound]
        for case let revision? in own {
            guard 1 <= revision, revision <= newest else { throw UndoError.future(revision, newest: newest) }
        }
        var earlier = past.stored ?? PageCursor(keys, at: toRevision, whenCompacted: .compacted(toRevision))
        if past.stored != nil, !scope.keepsNewer {
            if let origin = past.archived, origin.cluster != header.clusterID { throw UndoError.otherCluster }
            earlier = CheckedCursor(earlier, against: keys, at: toRevision)
        }
        try await compare(earlier, scope, isStored: past.stored != nil)
    }

    private mutating func compare(_ earlier: any PairCursor, _ scope: UndoScope, isStored: Bool) async throws
    {
        let present = PageCursor(keys, at: seenRevision, whenCompacted: .outdated)
        var (leases, deletions) = (LeaseCache(keys.client), nil as Deletions?)
        var (nextOld, nextNew) = (try await earlier.next(), try await present.next())
        while true {
            var (old, new) = (nextOld, nextNew)
            if let nextOld, let nextNew, nextOld.key != nextNew.key {
                if nextOld.precedes(nextNew) { new = nil } else { old = nil }
            }
            guard let pair = old ?? new else { return }
            if old != nil { nextOld = try await earlier.next() }
            if new != nil { nextNew = try await present.next() }
            if old?.value == new?.value, old?.lease == new?.lease { continue }

            var action = new.map { scope.action(for: $0, existed: old != nil) } ?? .create
            // In one history a key that was not written since a revision is the same at that revision.
            if isStored, action.writes, let new, new.modRevision <= toRevision {
                throw UndoError.otherHistory(toRevision, key: Array(new.key))
            }
            if action == .create, let revisions = scope.revisions {
                if deletions == nil {
                    deletions = try await Deletions(keys, in: revisions, upTo: seenRevision)
                }
                if try await deletions?.contains(pair) == false { action = .keep }
            }
            if action.writes, let old, try await leases.isGone(old.lease) { action = .leaseGone }
            // The owner of a released lock would not know that it has the key again.
            if action == .create, pair.lease != 0, !scope.includesLeased { action = .leased }
            try add(action, key: pair.key, old: old ?? Pair(), new: new ?? Pair())
        }
    }

    /// A step takes two records of the spool: its `pair` and its `present`.
    private mutating func add(_ action: Step.Action, key: Data, old: Pair, new: Pair) throws {
        var (pair, present) = (old, new)
        (pair.key, pair.modRevision, present.key) = (key, new.modRevision, Data())
        if !action.writes { (pair.value, present.value) = (Data(), Data()) }
        try spool.append(pair, tag: action.rawValue)
        try spool.append(present)
        counts[action, default: 0] += 1
    }

    package func count(of action: Step.Action) -> Int { counts[action] ?? 0 }

    package var writeCount: Int { counts.filter(\.key.writes).values.reduce(0, +) }

    /// Returns a function that gives one step after the other, in the order of the keys.
    package func steps() -> () throws -> Step? {
        let reader = Spool.Reader(spool, 0..<spool.size)
        return {
            guard let first = try reader.next(), let second = try reader.next() else { return nil }
            return Step(action: Step.Action.allCases[Int(first.tag)], pair: first.pair, present: second.pair)
        }
    }

    /// Writes the plan. `progress` gets the number of steps that are done, and `skipped` each key that is not
    /// written after all. Once `isInterrupted` is true no further Txn is begun.
    package func apply(
        progress: (Int) -> Void = { _ in }, skipped: ([UInt8], UndoOutcome.Skip) -> Void,
        isInterrupted: () -> Bool = { false }
    ) async -> UndoOutcome {
        var writer = PlanWriter(keys.client, seenRevision: seenRevision, steps())
        do {
            while !isInterrupted(), try await writer.writeNext(skipped) {
                progress(writer.outcome.written + writer.outcome.skipped)
            }
        } catch {
            writer.outcome.error = "\(error)"
        }
        return writer.outcome
    }

    /// Lists up to `stepsMax` steps for each action.
    package func writeFields(_ json: inout JSONWriter, stepsMax: Int) throws {
        json.number("toRevision", toRevision)
        json.number("seenRevision", seenRevision)
        for action in Step.Action.allCases { json.number("\(action)", count(of: action)) }
        let next = steps()
        var (failure, listedCounts) = (nil as (any Error)?, [Step.Action: Int]())
        let listed = AnyIterator<Step> {
            do {
                while let step = try next() {
                    listedCounts[step.action, default: 0] += 1
                    if listedCounts[step.action, default: 0] <= stepsMax { return step }
                }
            } catch {
                failure = error
            }
            return nil
        }
        json.array("steps", listed) { json, step in
            json.object { json in
                json.text("action", "\(step.action)")
                json.base64("key", step.key)
                if step.lease != 0 { json.text("lease", hexText(step.lease)) }
                let previews = step.previews
                json.text("oldPreview", omitEmpty: previews.old ?? "")
                json.text("newPreview", omitEmpty: previews.new ?? "")
                json.text("difference", omitEmpty: step.objectDifference?.joined(separator: "\n") ?? "")
            }
        }
        if let failure { throw failure }
    }
}
