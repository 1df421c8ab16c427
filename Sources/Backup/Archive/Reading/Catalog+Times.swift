import Raft

extension Catalog {
    /// Returns when these revisions of a cluster were applied, as far as the archive tells.
    package func times(of revisions: Set<Int64>, cluster: UInt64) -> [Int64: Timestamp] {
        let own = stretches.filter { $0.run.origin?.cluster == cluster }
        guard let newest = own.max(by: { $0.to.time < $1.to.time }) else { return [:] }
        let sorted = revisions.sorted()
        // A restored cluster uses the revisions of the lost one again. A member that lagged has later times.
        return own.filter { $0.kinship(with: newest) == .same }.reduce(into: [:]) {
            $0.merge($1.times(of: sorted), uniquingKeysWith: min)
        }
    }
}

extension Stretch {
    /// Reads only the files that hold one of the revisions, which are in ascending order.
    fileprivate func times(of revisions: [Int64]) -> [Int64: Timestamp] {
        var times: [Int64: Timestamp] = [:]
        var wanted = revisions.drop { $0 <= from.revision }
        for file in run.files where !file.isBase && from.index < file.end.index && file.end.index <= to.index
        {
            func holdsNext() -> Bool { wanted.first.map { $0 <= file.end.revision } ?? false }
            guard holdsNext() else { continue }
            run.forEachBatch(after: file.from.index) { before, batch in
                while let revision = wanted.first, revision <= batch.end.revision {
                    if revision > before.revision, !batch.isLate { times[revision] = batch.end.time }
                    wanted.removeFirst()
                }
                return holdsNext()
            }
        }
        return times
    }
}
