import Raft

/// The way to a moment: a base, and the entries behind it up to `last`.
package struct Route {
    let run: Run
    package let base: ArchiveFile
    /// For a revision, this is the end of the first batch that has a later one, if there is such a batch.
    package var last: Moment

    package var folder: String { run.folder }
    /// The id of the cluster that wrote it.
    package var cluster: UInt64? { run.origin?.cluster }

    /// Calls `body` with each record of the base, until it returns false.
    package func forEachRecord(
        _ body: (_ bucket: String, _ key: borrowing RawSpan, _ value: borrowing RawSpan) -> Bool
    ) throws(ArchiveError) {
        if let damage = run.forEachRecord(of: base, body) { throw .damaged(damage) }
    }

    /// Calls `body` with each batch, until it returns false.
    package func forEachBatch(_ body: (Batch) -> Bool) throws(ArchiveError) {
        var (reached, goesOn) = (base.end.index, true)
        if reached >= last.index { return }
        run.forEachBatch(after: reached) { _, batch in
            (reached, goesOn) = (batch.end.index, body(batch))
            return goesOn && reached < last.index
        }
        guard goesOn, reached < last.index else { return }
        throw .damaged(run.damage.last ?? Damage(run.path(.entries(reached + 1, last.index)), .missing))
    }
}

extension Stretch {
    /// The revision itself, or the one to which the cluster has jumped over it after a loss of writes. It may
    /// then be one of those that were lost, and mean a moment of another stretch.
    ///
    /// Only the first entry of a term jumps. Every other one adds at most one revision.
    fileprivate func firstRevision(from revision: Int64) -> Int64 {
        guard var before = bases.last(where: { $0.end.revision < revision })?.end,
            to.revision - before.revision > to.index - before.index
        else { return revision }
        var first = revision
        run.forEachBatch(after: before.index) { _, batch in
            defer { before = batch.end }
            guard batch.end.revision >= revision else { return true }
            let earlier = batch.entries.count { $0.term != batch.entries.last?.term }
            if revision - before.revision > earlier, batch.end.revision - revision >= batch.entries.count {
                first = max(batch.end.compacted, revision)
            }
            return false
        }
        return first
    }
}

/// Finds the files that give a moment. It never gives another moment in its place.
extension Catalog {
    /// A route whose files were all read and found whole. Damage is avoided where another run, another base
    /// or a file from before a merge allows that.
    package func route(to target: Target) throws(ArchiveError) -> Route {
        guard areClustersLinked else { throw .ambiguous(target, spans) }
        // Each further round knows of more damage, or of a file that is gone.
        while true {
            let before = runs.map(\.damage)
            let found: Result<Route?, ArchiveError> = Result { () throws(ArchiveError) in
                switch target {
                case .revision(let revision): try route(toRevision: revision)
                case .time(let time): try route(toTime: time, target)
                case .newest: try route(toTime: .latest, target)
                }
            }
            if runs.map(\.damage) != before { continue }
            guard var route = try found.get() else {
                if !damage.isEmpty { verify() }
                throw .unavailable(target, spans: spans, damage: damage)
            }
            if isWhole(&route, for: target) { return route }
        }
    }

    /// The lowest revision that can be restored, of this one and those above it.
    package func firstRevision(from revision: Int64) -> Int64? {
        stretches.compactMap { stretch in
            guard let span = stretch.span, span.last.revision >= revision else { return nil }
            return stretch.firstRevision(from: max(revision, span.first.revision))
        }.min()
    }

    /// What a cluster has written that was restored to this moment of the route before. Nil if there is none.
    ///
    /// A later cluster whose first files have expired counts too, because nothing tells where it began.
    package func successor(of route: Route, at revision: Int64) -> MomentSpan? {
        guard let own = stretches.last(where: { $0.run === route.run && $0.from.index <= route.last.index })
        else { return nil }
        let later = stretches.filter {
            $0.from.time > route.last.time && $0.to.revision > revision && $0.kinship(with: own) != .same
        }
        let origins = later.map(\.from.revision).filter { $0 <= own.to.revision }
        guard origins.isEmpty || origins.contains(revision) else { return nil }
        return later.compactMap(\.span).max { $0.last.time < $1.last.time }
    }

    /// Whether restores link all clusters. Of unrelated ones, the one that wrote last is no successor.
    var areClustersLinked: Bool {
        var rest = Array(Dictionary(grouping: runs.filter { $0.origin != nil }, by: \.origin?.cluster).values)
        var reached = rest.popLast() ?? []
        while let next = rest.firstIndex(where: { $0.contains { reached.contains(where: $0.isLinked) } }) {
            reached += rest.remove(at: next)
        }
        return rest.isEmpty
    }

    /// Reads the files of a route, and shortens it to those that a revision needs.
    private func isWhole(_ route: inout Route, for target: Target) -> Bool {
        var last = route.last
        do throws(ArchiveError) {
            try route.forEachRecord { _, _, _ in true }
            try route.forEachBatch { batch in
                guard case .revision(let revision) = target, batch.end.revision > revision else {
                    return true
                }
                last = batch.end
                return false
            }
        } catch {
            return false
        }
        route.last = last
        return true
    }

    /// Stretches in which the revision was written come before those that only begin with it. So a cluster
    /// that was restored to a revision, and archives into the same folder, does not change what that means.
    private func route(toRevision revision: Int64) throws(ArchiveError) -> Route? {
        let holding = stretches.filter { stretch in
            stretch.bases.contains { $0.end.revision <= revision } && revision <= stretch.to.revision
                && stretch.firstRevision(from: revision) == revision
        }
        let writing = holding.filter { $0.bases.contains { $0.end.revision < revision } }
        let candidates = writing.isEmpty ? holding : writing
        guard let best = candidates.max(by: { $0.to.index < $1.to.index }) else { return nil }
        guard candidates.allSatisfy({ $0.kinship(with: best) == .same }) else {
            throw .ambiguous(.revision(revision), candidates.compactMap(\.span))
        }
        let base = best.bases.last { $0.end.revision < revision } ?? best.bases[0]
        return Route(run: best.run, base: base, last: best.to)
    }

    func route(toTime time: Timestamp, _ target: Target) throws(ArchiveError) -> Route? {
        let history = try history(at: time, target)
        let vote = ClockVote(history, at: time)
        let winners = try vote.winners()
        // Where files tell of later entries and none has the next one, that may have been before the time.
        // So may the beginning of another history, if its files for that time have expired or are lost.
        let lacksFiles = runs.contains { $0.hasExpired(time) } || lostEnd != nil
        guard let index = winners.first?.moment.index,
            (!lacksFiles && !history.contains(where: { $0.run.lastIndex ?? index > index }))
                || winners.contains(where: { $0.moment.time == time || $0.stretch.to.index > index })
        else {
            if vote.undecided.isEmpty { return nil }
            throw .uncertain(time, vote.undecided.distinct)
        }
        for winner in winners {
            guard let base = winner.stretch.bases.last(where: { $0.end.index <= index }) else { continue }
            // A stretch that ends before two histories part belongs to both.
            let begun = history.filter { $0.from.time <= time }
            if begun.contains(where: { $0.kinship(with: winner.stretch) == .different }) {
                throw .ambiguous(target, spans)
            }
            return Route(run: winner.stretch.run, base: base, last: winner.moment)
        }
        return nil
    }

    /// The stretches of the history that was written last up to `time`.
    private func history(at time: Timestamp, _ target: Target) throws(ArchiveError) -> [Stretch] {
        let all = stretches
        let begun = all.filter { $0.from.time <= time }
        guard let leading = begun.max(by: { $0.to.time < $1.to.time }) else { return [] }
        var history: [Stretch] = []
        for stretch in all {
            let kinship = stretch.kinship(with: leading)
            // An idle cluster writes nothing, and only its copy can tell that it still ran.
            let ranUntil = max(stretch.to.time, listing[path(of: stretch.run)].lastClaim ?? stretch.to.time)
            if kinship == .same {
                history.append(stretch)
            } else if stretch.from.time <= time, kinship == .unclear || ranUntil > leading.from.time {
                throw .ambiguous(target, spans)
            }
        }
        // A member that has lost its directory bootstraps an empty cluster by itself, and one whose volume
        // was rolled back goes on from there. Unlike a restore, that is nobody's decision to give writes up.
        guard time >= leading.to.time else { return history }
        for later in history where later.from.time <= time {
            let lost = begun.filter { earlier in
                earlier.to.revision > later.from.revision && earlier.to.time <= later.from.time
                    && (later.from.revision <= 1 || earlier.run.isOfDataDirectory(of: later.run))
            }
            if lost.contains(where: { $0.kinship(with: later) == .different }) {
                throw .ambiguous(target, spans)
            }
        }
        return history
    }
}
