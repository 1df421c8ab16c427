import Glibc

/// Every size and rate by which a member paces its work. Sizes are in bytes, and rates in bytes a second.
package struct PacingLimits: Sendable {
    /// All other limits are multiples of this. It is a MiB, except in the simulation.
    package let unit: Int
    /// The threads that one piece of work may have.
    package let threadsMax: Int
    /// The batches whose times a member keeps for an archive that is behind, at 64 bytes each. Beyond this,
    /// neighbours are joined.
    package let archiveMarksMax: Int
    private let memory: MemoryBudget

    /// `memory` and `processors` are what the process may use.
    package init(unit: Int = 1 << 20, memory: MemoryBudget = .own, processors: Int = 1) {
        (self.unit, self.memory) = (unit, memory)
        // One thread reads and writes the blocks, and cannot keep more than these busy.
        threadsMax = min(processors, 8)
        archiveMarksMax = max((memory[.archiveMarks] >> 20) * unit / 64, 16)
    }

    private func size(of buffer: MemoryBudget.Buffer) -> Int { (memory[buffer] >> 20) * unit }

    /// The backlog at which a member applies no more entries.
    package func bound(of work: Pacer.Work) -> Int {
        switch work {
        case .flush: size(of: .unflushed)
        case .snapshot, .compaction: size(of: .history)
        }
    }

    /// The share of its bound from which a backlog slows the writes.
    package static let slowingShare = 0.25

    /// The backlog from which writes are slowed.
    package func slowingStart(of work: Pacer.Work) -> Int { Int(Double(bound(of: work)) * Self.slowingShare) }

    /// The rate of the clients' writes when a backlog has this share of its bound. It falls steadily, and so
    /// finds the rate that the machine can sustain. It reaches `rateMin` at three quarters, so that entries
    /// seldom meet the bound.
    func writeRate(at backlog: Double) -> Double {
        backlog < Self.slowingShare ? .infinity : rateMin * max(1, exp2(12 * (0.75 - backlog)))
    }

    /// Work gets a second thread when one is not enough, and all of them before any write is slowed for it.
    package func threads(for work: Pacer.Work, behind backlog: Int) -> Int {
        let quarter = max(slowingStart(of: work) / 4, 1)
        if backlog < 3 * quarter { return 1 }
        return min(2 + threadsMax * (backlog - 3 * quarter) / quarter, threadsMax)
    }

    /// A new file of the archive is closed at this size before compression.
    package var archiveFileSize: Int { size(of: .filePart) }

    /// The archive gets all threads when one has not kept up.
    package func archiveThreads(behind backlog: Int) -> Int { backlog < 2 * archiveFileSize ? 1 : threadsMax }

    /// The bytes by which records count in the backlog of compactions. A revision takes some 64 bytes of the
    /// index however small it is, so where memory bounds the history, small records count for more.
    func historySize(of amount: PacedCompaction.Amount) -> Int {
        memory[.history] < MemoryBudget()[.history] ? max(amount.bytes, 256 * amount.records) : amount.bytes
    }

    /// What a replay may add to a database of this size while a compaction has still to delete. A larger one
    /// gets more, because its snapshots hold compactions back for longer.
    package func replayMargin(databaseSize: Int) -> Int {
        min(max(8 * unit, databaseSize / 8), bound(of: .compaction))
    }

    /// Neither the writes of clients nor the background work on a slow disk are slowed below this.
    var rateMin: Double { Double(4 * unit) }
    /// An event loop reports its entries together when they have this size, because a report takes a lock.
    var portionMin: Int { unit / 64 }
    /// A disk that gives background work more than this limits nothing.
    var diskRateMax: Double { Double(1024 * unit) }
    /// What a disk writes in the time of one small request.
    var requestCost: Int { unit / 32 }
    /// What may lie in the cache of the drive, for which the next sync of the WAL would wait.
    var unsyncedMax: Int { unit }
    /// Work that is so far behind may take a whole core. Below, its share is in proportion.
    var fullSpeedBacklog: Int { bound(of: .snapshot) * 3 / 16 }
    /// The scrubber takes up to 2 % of a core at this rate.
    package var scrubRate: Int { 4 * unit }

    /// Unflushed bytes beside which the fixed cost of a transaction is a twentieth.
    package var flushWorthwhile: Int { min(unit, flushDue) }
    /// Unflushed bytes from which a flush is due at once.
    package var flushDue: Int { bound(of: .flush) / 8 }
    /// Unflushed bytes from which a flush does not wait long for the search of a compaction.
    var flushOverdue: Int { bound(of: .flush) * 3 / 4 }
    /// The pages that a compaction may add to a transaction: in any case, and at most.
    var compactionPages: ClosedRange<Int> { max(unit >> 15, 1)...max((10_000 * unit) >> 20, 1) }
}

/// Time that was not used counts for at most this, so that a long wait does not excuse a long burst.
let creditMax = Duration.milliseconds(20)
