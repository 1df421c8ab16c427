import Raft

/// Reads the times of one member, whose clock may have been set forward or back.
extension Stretch {
    /// The moments that the member may have had at `time`, in the order of the log. There are none if the
    /// stretch begins later, and several if its times do not decide.
    func moments(at time: Timestamp) -> [Moment] {
        guard from.time <= time else { return [] }
        let steps = steps(near: time)
        var never = to
        never.time = .latest
        let crossings = (steps + [Step(from: to, to: never)]).filter {
            $0.from.time <= time && time < $0.to.time
        }
        guard let first = crossings.first else { return [] }
        // Nothing says whether a clock that went back was wrong before that, or afterwards.
        let falls = steps.filter { fall in
            fall.from.time - fall.to.time > Limits.clockTolerance
                && crossings.contains { $0.from.time < fall.from.time && fall.to.time < $0.to.time }
        }
        if !falls.isEmpty { return ((crossings + falls).map(\.from) + falls.map(\.to)).distinct }
        guard first.isLate else { return [first.from] }
        let last = endOfLateBatches(from: first.to)
        return last.revision > first.from.revision ? [first.from, last] : [first.from]
    }

    /// A start applies the WAL again in several batches, and all of them may be from before the crash.
    private func endOfLateBatches(from first: Moment) -> Moment {
        var last = first
        run.forEachBatch(after: first.index) { _, batch in
            guard batch.isLate, batch.end.index <= to.index else { return false }
            last = batch.end
            return true
        }
        return last
    }

    /// When the member applied the entry at `index`, or nil if that is not in the stretch.
    func time(of index: LogIndex) -> Timestamp? {
        guard from.index < index, index <= to.index else { return nil }
        var time: Timestamp?
        run.forEachBatch(after: index.lowered(by: 1)) { _, batch in
            time = batch.end.time
            return false
        }
        return time
    }

    /// One batch, without its entries.
    private struct Step {
        let from: Moment
        let to: Moment
        var isLate = false
    }

    /// The batches of the files that span `time`, and of those that end earlier than they begin.
    private func steps(near time: Timestamp) -> [Step] {
        var steps: [Step] = []
        var reached = from.index
        for file in run.files where !file.isBase && reached < file.end.index && file.end.index <= to.index {
            defer { reached = file.end.index }
            guard (file.from.time <= time && time < file.end.time) || file.end.time < file.from.time else {
                continue
            }
            run.forEachBatch(after: reached) { before, batch in
                steps.append(Step(from: before, to: batch.end, isLate: batch.isLate))
                return batch.end.index < file.end.index
            }
        }
        return steps
    }
}

extension Run {
    /// Whether the run was begun by `time`, and the retention has removed its moments up to then.
    func hasExpired(_ time: Timestamp) -> Bool {
        guard let first = files.first, first.from.time > time else { return false }
        return folder.split(separator: "/").last.map { $0 < time.compact } ?? false
    }
}

extension [Moment] {
    /// One for each index, in the order of the log.
    var distinct: [Moment] {
        var seen = Set<LogIndex>()
        return filter { seen.insert($0.index).inserted }.sorted { $0.index < $1.index }
    }
}
