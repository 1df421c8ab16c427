import Raft

/// Moments that can be restored, all from one folder.
package struct MomentSpan: Equatable, Sendable, CustomStringConvertible {
    package var folder: String
    package var first: Moment
    package var last: Moment

    package var description: String {
        "revisions \(first.revision) to \(last.revision), from \(first.time) to \(last.time), in \(folder)"
    }
}

/// A part of a run in which no entry is missing. A whole run is one stretch.
struct Stretch {
    let run: Run
    let from: Moment
    var to: Moment
    /// The oldest first.
    var bases: [ArchiveFile] = []

    var span: MomentSpan? {
        guard let base = bases.first else { return nil }
        // A base has the time at which it was begun, which may be later than that of the last entry.
        return MomentSpan(folder: run.folder, first: base.end.index == to.index ? to : base.end, last: to)
    }

    /// Whether two stretches are parts of one log. The same id of the cluster does not prove it: a
    /// restored cluster has the ids of the lost one if it has its URLs and its token.
    enum Kinship {
        case same, different
        /// Only the times contradict. One is of a member that lagged, or of a later cluster.
        case unclear
    }

    func kinship(with other: Stretch) -> Kinship {
        if run === other.run { return .same }
        guard run.origin?.cluster == other.run.origin?.cluster else { return .different }
        guard to.index <= other.to.index else { return other.kinship(with: self) }
        let unproven: Kinship = to.index < other.to.index && from.time > other.to.time ? .unclear : .same
        if to.index < other.from.index { return to.revision > other.from.revision ? .different : unproven }
        if to.index == other.from.index { return to.revision == other.from.revision ? unproven : .different }
        let start = max(from.index, other.from.index, to.index.lowered(by: Limits.comparedEntries))
        var isInside = false
        other.run.forEachBatch(after: to.index.lowered(by: 1)) { before, batch in
            isInside = before.revision <= to.revision && to.revision <= batch.end.revision
            return false
        }
        let (own, others) = (
            run.entries(after: start, through: to.index), other.run.entries(after: start, through: to.index)
        )
        guard isInside, own.elementsEqual(others, by: Entry.areOfOneHistory) else { return .different }
        return own.contains(where: \.isRequest) ? .same : unproven
    }
}

extension Run {
    /// In the order of the log.
    var stretches: [Stretch] {
        var stretches: [Stretch] = []
        for file in files {
            if stretches.last.map({ $0.to.index < file.from.index }) ?? true {
                stretches.append(Stretch(run: self, from: file.from, to: file.end))
            }
            let last = stretches.count - 1
            if file.end.index > stretches[last].to.index { stretches[last].to = file.end }
            if file.isBase { stretches[last].bases.append(file) }
        }
        return stretches
    }

    /// The damage that was met, and the files whose absence shows in the others.
    var faults: [Damage] {
        let (stretches, bases, damage) = (stretches, bases, damage)
        var missing = Set<FileName>()
        let broken = damage.compactMap { FileName(String($0.path.dropFirst(folder.count + 1))) }
        for (before, after) in zip(stretches, stretches.dropFirst()) {
            let (first, last) = (before.to.index + 1, after.from.index)
            if !broken.contains(where: { $0.last == last }) { missing.insert(.entries(first, last)) }
        }
        for file in files {
            // When a base expires, only entries stay that reach beyond the next one.
            guard let base = file.header.base, !broken.contains(.base(base)),
                !bases.contains(where: { base <= $0.end.index && $0.end.index < file.header.to.index })
            else { continue }
            missing.insert(.base(base))
        }
        return (damage + missing.map { Damage(path($0), .missing) }).sorted { $0.path < $1.path }
    }
}

extension LogIndex {
    /// The index that is `count` lower, or 0.
    func lowered(by count: UInt64) -> LogIndex { LogIndex(rawValue - min(rawValue, count)) }
}
