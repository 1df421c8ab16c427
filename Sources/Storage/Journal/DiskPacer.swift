/// Shares out the time of a member's disk. The log never waits; all other work gets what the disk has left.
///
/// The pacer is told how long each sync of the log took. While these are about as quick beside other work as
/// without it, the disk limits nothing. When they get slow, the rate of all other work together is halved,
/// and when they recover it grows again. It never falls below a multiple of the log's own rate, because the
/// writes to the log are the cause of that work, which would pile up otherwise.
///
/// The pacer computes pauses, and the workers make them. It reads no clock: `now` is the time since any fixed
/// moment.
package struct DiskPacer: Sendable {
    /// Work that is done in steps, with pauses between them.
    package enum Work: Hashable, Sendable {
        case snapshot, archiveBase, backup, spool, compaction, scrub, freeing
    }

    /// Who waits for a piece of work. The raw value is the share of one core that it may take.
    package enum Urgency: Double, Sendable {
        case routine = 0.1
        /// Other work of this member waits.
        case pressing = 0.5
        /// An operator waits, or another member, which the cluster may need for its majority.
        case awaited = 1
    }

    /// What has happened since the rate was last judged.
    private struct Window {
        var began: Duration
        var syncCount = 0
        var syncTime = Duration.zero
        var logBytes = 0
        var otherBytes = 0
        var hasWork = false
    }

    private static let windowLength = Duration.milliseconds(100)
    /// Syncs are slow when they take twice their usual time and this much more.
    private static let tolerance = Duration.milliseconds(2)
    /// Bytes a second. Above these the disk limits nothing.
    private static let rates = Double(4 << 20)...Double(1 << 30)
    /// The bytes of other work that a byte of the log may cause: zeros, snapshots and compaction.
    private static let workPerLogByte = 4.0
    /// The bytes that a disk writes in the time of one small request.
    private static let requestCost = 32 << 10
    /// The pages that a compaction adds to a transaction in any case.
    private static let compactionPagesMin = 32
    /// Time that was not used counts for at most this, so that a long wait does not excuse a long burst.
    private static let creditMax = Duration.milliseconds(20)
    /// Shorter pauses are added up. Thousands of them a second keep an idle virtual processor polling, and a
    /// host that limits the processor time of its guests then delays their disk as well.
    private static let pauseMin = Duration.milliseconds(1)
    /// No work waits longer for the disk, so that it notices when the disk has recovered.
    private static let debtMax = Duration.seconds(1)
    /// The bytes that may lie in the cache of the drive, for which the next sync of the log would wait.
    private static let backlogMax = 1 << 20

    /// The bytes of the log from which work that they wait for may take a whole core. Below, its share is in
    /// proportion.
    private static let fullSpeedBytes = Double(160 << 20)
    /// With more steps of freeing left than two segments have, they keep pace with the log.
    private static let freeingStepsMax = 128

    package var snapshots = SnapshotBacklog()
    /// The bytes by which compactions are behind the writes, as the last flush has reported them.
    package var compactionBacklog = 0
    package var throttle = WriteThrottle()
    /// The bytes a second of the log in the last window.
    private var logRate = 0.0
    /// The bytes a second for all other work; nil while the disk has time left.
    private(set) var rate: Double?
    /// The time of a sync of the log without other work.
    private var usualSyncTime: Duration?
    private var window = Window(began: .zero)
    /// The bytes of other work that `diskDue` does not include yet.
    private var unpaid = 0
    private var backlog = 0
    /// When the other work so far has had its time of the disk.
    private var diskDue = Duration.zero
    /// The same for the limit that each work has of its own.
    private var workDue: [Work: Duration] = [:]
    /// The records that the last transaction of the database has written.
    private var flushedRecords = 0

    package init() {}

    /// Has to be called after each sync of the log, with the bytes and the time of its writes included.
    package mutating func logSynced(bytes: Int, in time: Duration, at now: Duration) {
        backlog = 0
        window.syncCount += 1
        window.syncTime += time
        window.logBytes += bytes
        advance(to: now)
    }

    /// The zeros that may be written into the next segment for a save of so many bytes: enough to be done
    /// shortly before the cut. They serve the log, so they wait for nothing else. Large saves get none,
    /// because the zeros would cost more than the commits of the file system that they avoid.
    static func zeros(forSaveOf size: Int) -> Int { size <= 256 << 10 ? size * 3 / 2 : 0 }

    /// Counts bytes that were sent to the disk beside the log. Returns whether their file has to be synced
    /// now, which is never so while the log is synced often.
    mutating func wrote(_ bytes: Int) -> Bool {
        unpaid += bytes
        backlog += bytes
        guard backlog > Self.backlogMax else { return false }
        backlog = 0
        return true
    }

    /// The pause after a step of writing a file. `Disk.writeBack` has counted its bytes.
    ///
    /// `logBytes` were written to the log since the file was begun. They are its backlog, and raise its share
    /// of a core above that of its urgency.
    package mutating func pause(
        of work: Work, _ urgency: Urgency, logBytes: Int = 0, processorTime: Duration = .zero,
        at now: Duration
    ) -> Duration {
        let behind = max(logBytes, work == .snapshot ? snapshots.size(at: now) : 0)
        let share = min(max(urgency.rawValue, Double(behind) / Self.fullSpeedBytes), 1)
        if share == 1 { workDue[work] = now - processorTime }
        return pause(of: work, cost: 0, lasting: processorTime / share, at: now)
    }

    /// The scrubber reads 4 MiB a second at most, which takes up to 2 % of a core.
    package mutating func pause(afterScrubbing bytes: Int, at now: Duration) -> Duration {
        pause(of: .scrub, cost: bytes, lasting: .seconds(bytes) / (4 << 20), at: now)
    }

    /// The pause after a MiB of a removed file was freed. A disk that discards freed blocks does so at a
    /// later commit, when it is too late to slow down, so there are at most 100 steps a second. There are
    /// more if those that are left would not be done in ten seconds, or fall behind the log.
    mutating func pauseAfterFreeing(stepsLeft: Int, at now: Duration) -> Duration {
        var longest = Duration.seconds(10) / max(stepsLeft, 1)
        if stepsLeft > Self.freeingStepsMax, logRate > 0 {
            longest = min(longest, .seconds(Double(1 << 20) / (Self.workPerLogByte * logRate)))
        }
        let time = min(.milliseconds(10), longest)
        return min(pause(of: .freeing, cost: Self.requestCost, lasting: time, at: now), longest)
    }

    /// The pages that a compaction may add to a transaction that writes so many records.
    ///
    /// Each record supersedes at most one other, so a page for each keeps compactions from falling behind.
    /// Records that have piled up only once do not count, because they would make one large transaction
    /// for which the log has to wait.
    package func compactionPages(beside records: Int) -> Int {
        max(Self.compactionPagesMin, min(records, 2 * flushedRecords))
    }

    /// Has to be called after each transaction of the database. Returns the pause of the compaction, which
    /// pays for the pages that the records do not cover. Beside many records it keeps pace and does not
    /// pause, so its pages count as theirs: other work would pay for them otherwise, and starve.
    package mutating func flushed(records: Int, compactedPages: Int, at now: Duration) -> Duration {
        flushedRecords = records
        guard records < Self.compactionPagesMin, compactedPages > records else { return .zero }
        let cost = (compactedPages - records) * Self.requestCost
        return pause(of: .compaction, cost: cost, lasting: .zero, at: now)
    }

    /// How long the entries of a lane wait after it has proposed so many bytes.
    package mutating func pause(
        afterProposing bytes: Int, in lane: WriteThrottle.Lane, unflushedBytes: Int, at now: Duration
    ) -> Duration {
        let behind = WriteThrottle.Backlog(
            unflushed: unflushedBytes, snapshots: snapshots.size(at: now), compactions: compactionBacklog)
        return throttle.pause(afterProposing: bytes, in: lane, behind, at: now)
    }

    /// `cost` is in bytes, and `time` is the least that the step and its pause take together.
    private mutating func pause(of work: Work, cost: Int, lasting time: Duration, at now: Duration)
        -> Duration
    {
        unpaid += cost
        advance(to: now)
        window.hasWork = true
        let due = max((workDue[work] ?? now) + time, now - Self.creditMax)
        workDue[work] = due
        let pause = max(due, diskDue) - now
        return pause < Self.pauseMin ? .zero : pause
    }

    private mutating func advance(to now: Duration) {
        window.otherBytes += unpaid
        if let rate, unpaid > 0 {
            let due = max(diskDue, now - Self.creditMax) + .seconds(Double(unpaid) / rate)
            diskDue = min(due, now + Self.debtMax)
        }
        unpaid = 0
        guard now - window.began >= Self.windowLength else { return }
        judge(seconds: (now - window.began) / .seconds(1))
        window = Window(began: now, hasWork: diskDue > now)
    }

    private mutating func judge(seconds: Double) {
        let time = window.syncTime / max(window.syncCount, 1)
        let usual = usualSyncTime ?? time
        logRate = Double(window.logBytes) / seconds
        let floor = Self.rates.lowerBound + Self.workPerLogByte * logRate
        let isSlow = window.hasWork && time > usual * 2 + Self.tolerance
        if isSlow {
            rate = max(floor, min(rate ?? .infinity, Double(window.otherBytes) / seconds) / 2)
        } else if let before = rate {
            // The rate doubles in about a second, and sooner if the log has nothing to write.
            let grown = max(floor, before * (window.syncCount > 0 ? 1 + seconds : 2 + seconds))
            rate = grown < Self.rates.upperBound ? grown : nil
        }
        guard window.syncCount > 0 else { return }
        if !window.hasWork || time <= usual {
            usualSyncTime = usual + (time - usual) / 4
        } else if isSlow, rate == floor {
            // Syncs that stay slow beside so little work are probably slow for another reason.
            usualSyncTime = usual + (time - usual) / 64
        }
    }
}
