/// What a compaction may add to one transaction of the database. Each page that it deletes from is written
/// again, and a sync of the WAL waits meanwhile.
package struct CompactionShare: Equatable, Sendable {
    /// The pages that slices may fill at the pace of --compaction-sleep-interval.
    package var pages: Int
    /// The records that the flush looks for whatever that interval is, on at most `pagesMax` pages.
    package var records = 0
    package let pagesMax: Int
    private let unflushedMax: Int

    /// The share on a quiet member.
    package init(_ limits: PacingLimits = PacingLimits()) {
        (pages, pagesMax) = (limits.compactionPages.lowerBound, limits.compactionPages.upperBound)
        unflushedMax = limits.flushOverdue
    }

    /// The share when nothing else needs the disk, or all else waits for the compaction.
    package static func whole(_ limits: PacingLimits = PacingLimits()) -> CompactionShare {
        var share = CompactionShare(limits)
        share.records = .max
        return share
    }

    /// Whether the flush has to begin with fewer records. A search on the disk can take ten seconds, in which
    /// a leader would apply nothing.
    package func isOver(afterSearching time: Duration, unflushedBytes: Int) -> Bool {
        time >= .milliseconds(200) && unflushedBytes >= unflushedMax
    }
}

/// The pace and the backlog of compactions.
///
/// The database stays level while a compaction deletes as many bytes as are written. The backlog is what was
/// written beyond that. Under heavy load a transaction deletes two records for each that it writes, and up to
/// six to make up for lost time. So a compaction takes about half of the time in which its records were
/// written.
package struct PacedCompaction: Sendable {
    package enum Standing: Sendable {
        /// No compaction has anything left to delete.
        case done
        case onTime
        /// A later compaction waits already. Deletions then count half, so that the first gains time.
        case late
        /// A reader or a long walk needs its records. Slower writes would not release them.
        case heldBack
    }

    package typealias Amount = (records: Int, bytes: Int)

    private let pacer: Pacer
    /// The records that the last transaction has written.
    private var lastRecords = 0
    /// The records that should have been deleted by now, less those that were. Nil between compactions.
    private var arrears: Int?

    package init(_ pacer: Pacer) { self.pacer = pacer }

    /// Whether compactions are so far behind that the writes of clients are slowed.
    package var isBehind: Bool {
        pacer.backlog(of: .compaction) >= pacer.limits.slowingStart(of: .compaction)
    }

    /// The share of a transaction that writes so much. Each record supersedes at most one other, so a page
    /// for each keeps compactions from falling behind under a light load.
    package func share(beside written: Amount, _ standing: Standing) -> CompactionShare {
        var share = CompactionShare(pacer.limits)
        share.pages = max(share.pages, steady(written))
        let due = deletionsDue(beside: written)
        share.records = standing == .late ? 3 * due : min(due + max(arrears ?? 0, 0), 3 * due)
        return share
    }

    /// Has to be called after each transaction. Returns the pause of the compaction, which pays for the pages
    /// that the records do not cover. Beside many records it does not pause, so its pages count as theirs:
    /// other work would pay for them otherwise, and starve.
    package mutating func flushed(
        _ written: Amount, deleting deleted: Amount, onPages pages: Int, _ standing: Standing
    ) -> Duration {
        let missed = deletionsDue(beside: written) - deleted.records
        arrears = standing == .done ? nil : arrears.map { $0 + missed } ?? 0
        lastRecords = written.records
        let (added, removed) = (pacer.limits.historySize(of: written), pacer.limits.historySize(of: deleted))
        pacer.report(.compaction) { backlog in
            let size =
                switch standing {
                case .done: 0
                case .onTime: backlog.size + added - removed
                case .late: backlog.size + added - removed / 2
                case .heldBack: backlog.size - removed
                }
            backlog = Pacer.Backlog(size: max(size, 0), standing == .heldBack ? .suspended : .reported)
        }
        guard written.records < min(pages, pacer.limits.compactionPages.lowerBound) else { return .zero }
        return pacer.pauseForDisk(cost: (pages - written.records) * pacer.limits.requestCost)
    }

    /// Records that have piled up only once do not count, because they would make one large transaction.
    private func steady(_ written: Amount) -> Int { min(written.records, 2 * lastRecords) }

    private func deletionsDue(beside written: Amount) -> Int {
        pacer.limits.historySize(of: written) >= pacer.limits.flushWorthwhile ? 2 * steady(written) : 0
    }
}
