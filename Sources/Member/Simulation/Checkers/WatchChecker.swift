/// Checks that a watching client sees every change of its keys from its first revision on, once and in order.
struct WatchChecker {
    let span: Operation.KeySpan
    let wantsPrevious: Bool
    /// The next revision that the client must see, if that changes one of its keys.
    private(set) var next: Int64
    /// The place in the changes of the model from which on the client has seen nothing.
    private var place = 0
    private(set) var seen = 0

    /// `place`: of the first change at or after `first`, or earlier.
    init(span: Operation.KeySpan, first: Int64, wantsPrevious: Bool = false) {
        self.wantsPrevious = wantsPrevious
        self.span = span
        next = first
    }

    /// An event as the client read it.
    struct Seen {
        var isDeletion: Bool
        var pair: Pair
        var previous: Pair?
    }

    /// The reason why these events are wrong; nil if they are right.
    mutating func verdict(on events: [Seen], model: Model) -> String? {
        for event in events {
            guard let change = advance(in: model) else {
                return "sees a change at \(event.pair.mod), which never happened"
            }
            if change.revision != event.pair.mod || change.key != event.pair.key {
                return "sees key \(event.pair.key) at \(event.pair.mod) instead of key \(change.key) at "
                    + "\(change.revision)"
            }
            let isDeletion = change.state.version == 0
            if isDeletion != event.isDeletion { return "mistakes the change at \(change.revision)" }
            if !isDeletion, event.pair != Pair(change.key, change.state) {
                return "sees \(event.pair) instead of \(change.state)"
            }
            let previous = wantsPrevious ? model.previous(of: change.key, at: change.revision - 1) : nil
            if event.previous != previous, event.previous != nil || change.revision > model.compacted {
                return "sees a wrong previous pair of key \(change.key) at \(change.revision)"
            }
            seen += 1
            place += 1
            next = change.revision
        }
        return advance(in: model)?.revision == next ? "sees only a part of revision \(next)" : nil
    }

    /// The reason why the client must not be told that it has seen everything up to `revision`, or nil.
    mutating func verdict(onProgress revision: Int64, model: Model) -> String? {
        guard let change = advance(in: model), change.revision <= revision else { return nil }
        return "is told of progress to \(revision), and has not seen \(change.revision)"
    }

    /// The next change of its keys; nil when there is none yet.
    private mutating func advance(in model: Model) -> Model.Change? {
        while place < model.changes.count {
            let change = model.changes[place]
            if change.revision >= next, span.contains(change.key) { return change }
            place += 1
        }
        return nil
    }

    /// All events of one revision come together. So the next delivery begins behind the last revision.
    mutating func endDelivery() { next += 1 }

    /// Makes the client go on behind a header, for which `verdict(onProgress:)` has found no fault.
    mutating func resume(behind header: Int64) { next = max(next, header + 1) }

    /// The next revision for the client is compacted, so the client begins again behind the compaction.
    mutating func compacted(at revision: Int64, model: Model) -> String? {
        if revision > model.compacted { return "is cancelled for a compaction at \(revision) that is not" }
        if next >= revision { return "is cancelled at \(revision), though it wants \(next)" }
        next = revision + 1
        return nil
    }

    /// Whether the client has seen all changes.
    mutating func isComplete(in model: Model) -> Bool { advance(in: model) == nil }
}
