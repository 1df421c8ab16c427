/// Finds out how much of the disk the WAL leaves to all other work.
///
/// While the syncs of the WAL are about as quick beside other work as without it, the disk limits nothing.
/// When they get slow, the rate of that work is halved, and when they recover it grows again. It never falls
/// below a multiple of the WAL's own rate, because the writes cause that work, which would pile up otherwise.
struct DiskShare {
    /// What has happened since the rate was last judged.
    private struct Window {
        var began: Duration
        var syncCount = 0
        var syncTime = Duration.zero
        var walBytes = 0
        var otherBytes = 0
        var hasWork = false
    }

    private static let windowLength = Duration.milliseconds(100)
    /// Syncs are slow when they take twice their usual time and this much more.
    private static let tolerance = Duration.milliseconds(2)
    /// No work waits longer for the disk, so that it notices when the disk has recovered.
    private static let debtMax = Duration.seconds(1)

    private let limits: PacingLimits
    /// The bytes a second of the WAL in the last window.
    private var walRate = 0.0
    /// The mean time of its syncs in the last window that had one.
    private(set) var syncTime = Duration.zero
    /// The bytes a second for all other work; nil while the disk has time left.
    private var rate: Double?
    /// The time of a sync of the WAL without other work.
    private var usualSyncTime: Duration?
    private var window = Window(began: .zero)
    /// The bytes of other work that `due` does not include yet, and those that no sync has followed.
    private var unpaid = 0
    private var unsynced = 0
    /// When the other work so far has had its time of the disk.
    private var due = Duration.zero

    init(_ limits: PacingLimits) { self.limits = limits }

    /// The bytes a second of other work that the WAL may cause: zeros, snapshots and compaction.
    private var causedRate: Double { 4 * walRate }

    mutating func walSynced(bytes: Int, in time: Duration, at now: Duration) {
        unsynced = 0
        window.syncCount += 1
        window.syncTime += time
        window.walBytes += bytes
        advance(to: now)
    }

    mutating func wrote(_ bytes: Int) -> Bool {
        unpaid += bytes
        unsynced += bytes
        guard unsynced > limits.unsyncedMax else { return false }
        unsynced = 0
        return true
    }

    mutating func pause(cost: Int, at now: Duration) -> Duration {
        unpaid += cost
        advance(to: now)
        window.hasWork = true
        return (due - now).ifWorthSleeping
    }

    private mutating func advance(to now: Duration) {
        window.otherBytes += unpaid
        if let rate, unpaid > 0 {
            due = min(max(due, now - creditMax) + .seconds(Double(unpaid) / rate), now + Self.debtMax)
        }
        unpaid = 0
        guard now - window.began >= Self.windowLength else { return }
        judge(seconds: (now - window.began) / .seconds(1))
        window = Window(began: now, hasWork: due > now)
    }

    private mutating func judge(seconds: Double) {
        let time = window.syncTime / max(window.syncCount, 1)
        let usual = usualSyncTime ?? time
        walRate = Double(window.walBytes) / seconds
        let floor = limits.rateMin + causedRate
        let isSlow = window.hasWork && time > usual * 2 + Self.tolerance
        if isSlow {
            rate = max(floor, min(rate ?? .infinity, Double(window.otherBytes) / seconds) / 2)
        } else if let before = rate {
            // The rate doubles in about a second, and sooner if the WAL has nothing to write.
            let grown = max(floor, before * (window.syncCount > 0 ? 1 + seconds : 2 + seconds))
            rate = grown < limits.diskRateMax ? grown : nil
        }
        guard window.syncCount > 0 else { return }
        syncTime = time
        if !window.hasWork || time <= usual {
            usualSyncTime = usual + (time - usual) / 4
        } else if isSlow, rate == floor {
            // Syncs that stay slow beside so little work are probably slow for another reason.
            usualSyncTime = usual + (time - usual) / 64
        }
    }
}

extension Duration {
    /// Pauses below a millisecond are added up. Thousands of them a second keep an idle virtual processor
    /// polling, and a host that limits the processor time of its guests then delays their disk as well.
    var ifWorthSleeping: Duration { self < .milliseconds(1) ? .zero : self }
}
