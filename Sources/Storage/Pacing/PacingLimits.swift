import Glibc

/// Every size and rate by which a member paces its work. Sizes are in bytes, and rates in bytes a second.
package struct PacingLimits: Sendable {
    /// How the rate of the clients' writes falls as a backlog grows. It falls steadily, and so finds the rate
    /// that the machine can sustain.
    package struct Slope: Sendable {
        /// The backlog from which writes are slowed, and their rate there.
        package let start: Int
        let rate: Int
        /// The further backlog that halves the rate.
        let halving: Int

        func rate(at backlog: Int) -> Double {
            backlog < start ? .infinity : Double(rate) * exp2(Double(start - backlog) / Double(halving))
        }
    }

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

    /// Each slope reaches `rateMin` before its bound, so that the member's own clients seldom meet that.
    /// Large entries are slowed sooner by the flush, whose transactions they would make so large that every
    /// sync of the WAL waits for them.
    package func slope(of work: Pacer.Work, isLarge: Bool = true) -> Slope {
        let step = bound(of: work) / 64
        return switch work {
        case .flush where isLarge: Slope(start: 16 * step, rate: 64 * unit, halving: 9 * step)
        case .flush: Slope(start: 32 * step, rate: 256 * unit, halving: 5 * step)
        case .snapshot, .compaction: Slope(start: 16 * step, rate: 512 * unit, halving: 6 * step)
        }
    }

    /// Work gets a second thread when one is not enough, and all of them before any write is slowed for it.
    package func threads(for work: Pacer.Work, behind backlog: Int) -> Int {
        let quarter = max(slope(of: work).start / 4, 1)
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
    /// A disk that gives background work more than this limits nothing.
    var diskRateMax: Double { Double(1024 * unit) }
    /// What a disk writes in the time of one small request.
    var requestCost: Int { unit / 32 }
    /// What may lie in the cache of the drive, for which the next sync of the WAL would wait.
    var unsyncedMax: Int { unit }
    /// From this rate of the WAL on, its clients notice work that takes a whole core.
    var busyRate: Double { Double(unit) }
    /// From this rate of the WAL on, the bytes that a disk writes count for more than its requests.
    var streamingRate: Double { Double(16 * unit) }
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
