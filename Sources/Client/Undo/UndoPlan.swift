import EtcdAPI
import EtcdClient
import FoundationEssentials
import Wire

/// The writes that bring a range of keys back to an earlier revision, or to what a file says. Making it
/// changes nothing.
package struct UndoPlan {
    /// Nil for an import.
    package let toRevision: Int64?
    /// The revision of the cluster with which the past was compared.
    package let seenRevision: Int64
    let keys: LiveKeys
    private let spool = Spool()
    private var counts: [Step.Action: Int] = [:]
    /// The number of keys that need no step.
    package internal(set) var sameCount = 0
    /// Nil for an undo.
    package internal(set) var review: ImportReview?
    /// Whether the values that an import deletes are shown. Only the store has them, and they may be secrets.
    package var showsSecrets = false

    /// `seen` is the `seenRevision` of an earlier plan, to make the same one again. Nil takes the present.
    ///
    /// A file that is not of this cluster's past is refused, unless the plan can only create keys.
    package init(_ keys: LiveKeys, to past: Past, seen: Int64? = nil, _ scope: UndoScope) async throws {
        let header = try await keys.header()
        let (newest, toRevision) = (header.revision, past.revision)
        (self.keys, self.toRevision, seenRevision) = (keys, toRevision, seen ?? newest)
        let own = [past.stored == nil ? toRevision : nil, seen, scope.revisions?.ranges.last?.upperBound]
        for case let revision? in own {
            guard 1 <= revision, revision <= newest else { throw UndoError.future(revision, newest: newest) }
        }
        let earlier = past.stored ?? PageCursor(keys, at: toRevision, whenCompacted: .compacted(toRevision))
        guard past.stored != nil, !scope.keepsNewer else {
            try await compare(earlier, at: toRevision, scope, isStored: past.stored != nil)
            return
        }
        if let origin = past.archived, origin.cluster != header.clusterID { throw UndoError.otherCluster }
        let checked = CheckedCursor(earlier, against: keys, at: toRevision)
        let sharesKey = try await compare(checked, at: toRevision, scope, isStored: true)
        // A backup has no cluster id. Members get new ids when they are replaced, but mostly keep their URLs.
        guard past.archived == nil, !checked.isProven, !sharesKey, !past.peerURLs.isEmpty else { return }
        let present = try await keys.client.members().flatMap(\.peerURLs)
        if !present.contains(where: past.peerURLs.contains) { throw UndoError.otherMembers(past.peerURLs) }
    }

    /// A plan without steps, which an import fills.
    init(importingInto keys: LiveKeys, seen: Int64) {
        (self.keys, toRevision, seenRevision) = (keys, nil, seen)
    }

    /// Returns whether both have a key with the same value of the same revision.
    @discardableResult private mutating func compare(
        _ earlier: any PairCursor, at toRevision: Int64, _ scope: UndoScope, isStored: Bool
    ) async throws -> Bool {
        var both = try await PairJoin(earlier, PageCursor(keys, at: seenRevision, whenCompacted: .outdated))
        var (leases, deletions) = (LeaseCache(keys.client), nil as Deletions?)
        var sharesKey = false
        while let (old, new, pair) = try await both.next() {
            if let old, old.modRevision == new?.modRevision, old.value == new?.value { sharesKey = true }
            guard old?.value != new?.value || old?.lease != new?.lease else {
                sameCount += 1
                continue
            }
            var action = new.map { scope.action(for: $0, existed: old != nil) } ?? .create
            // In one history a key that was not written since a revision is the same at that revision, and
            // one that is older was created at the same time.
            if isStored, action.writes, let new,
                new.modRevision <= toRevision
                    || new.createRevision <= toRevision && new.createRevision != old?.createRevision
            {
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
        return sharesKey
    }

    /// A step takes two records of the spool: its `pair` and its `present`.
    mutating func add(_ action: Step.Action, key: Data, old: Pair, new: Pair) throws {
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
    /// written after all. Once `isInterrupted` is true no further Txn is begun. An import ends at the first
    /// Txn that has such a key, because the keys of a configuration belong together.
    package func apply(
        progress: (Int) -> Void = { _ in }, skipped: ([UInt8], UndoOutcome.Skip) -> Void,
        isInterrupted: () -> Bool = { false }
    ) async -> UndoOutcome {
        var writer = PlanWriter(keys.client, seenRevision: seenRevision, steps())
        writer.endsAtSkip = toRevision == nil
        do {
            while !isInterrupted(), try await writer.writeNext(skipped) {
                progress(writer.outcome.written + writer.outcome.skipped)
            }
        } catch {
            writer.outcome.error = "\(error)"
        }
        return writer.outcome
    }

    /// What is shown of the values of a step: lines as `differences` marks them, or else one for each value.
    /// An import has all changed lines of texts up to `textSizeMax` bytes.
    package func details(of step: Step, textSizeMax: Int = .max) -> Step.Details {
        if review != nil, step.action == .delete, !showsSecrets { return Step.Details() }
        let (old, new) = step.previews
        let ofText = review == nil ? nil : step.textDifference(sizeMax: textSizeMax)
        return Step.Details(old: old, new: new, difference: step.objectDifference ?? ofText)
    }

    /// Lists up to `stepsMax` steps for each action.
    package func writeFields(_ json: inout JSONWriter, stepsMax: Int, textSizeMax: Int = .max) throws {
        if let toRevision { json.number("toRevision", toRevision) } else { json.number("same", sameCount) }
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
                let details = details(of: step, textSizeMax: textSizeMax)
                json.text("oldPreview", omitEmpty: details.old ?? "")
                json.text("newPreview", omitEmpty: details.new ?? "")
                json.text("difference", omitEmpty: details.difference?.joined(separator: "\n") ?? "")
            }
        }
        if let failure { throw failure }
    }
}
