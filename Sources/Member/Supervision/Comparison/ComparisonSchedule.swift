import Time

/// Decides when one other member is compared with this one, and what the results so far amount to.
///
/// A hash reads the whole store, so it is asked for the more rarely the larger the store is. etcd applies
/// nothing while it hashes, which takes long on a slow disk. So it is asked only when there is a cause, such
/// as a doubtful entry, or when the `HashRota` says so. Otherwise its revisions and members are compared.
struct ComparisonSchedule {
    /// The last time at which `DoubtfulEntries.count` was seen to grow.
    struct Doubt {
        var count: UInt64 = 0
        /// See `DoubtfulEntries.intrusion`.
        var intrusion: UInt64 = 0
        var revision: Int64 = 0
        var time = MonotonicTime(nanoseconds: 0)
    }

    struct Difference: Equatable {
        var what: String
        var revision: Int64
        /// Whether it was found after a doubtful entry.
        var isExplained: Bool
        /// Whether that entry would have changed users or roles without permission.
        var followsIntrusion = false
    }

    /// Set by two comparisons in a row that have found one.
    private(set) var difference: Difference?
    /// Whether the last comparison with a result has found none.
    private(set) var agrees = false
    /// Whether the last comparison has found a difference that the next one has to confirm.
    private(set) var isSuspect = false
    /// Set when another member is suspect, because the verdict needs to know which side this one is on.
    var isWanted = false
    /// Set by the `HashRota`. It buys one attempt, because each may pause etcd.
    var isHashDue = false
    /// Whether the comparison that has begun last goes without a hash.
    private(set) var sparesHash = false
    private var isNew = true
    private var running: (since: MonotonicTime, doubt: Doubt)?
    /// The doubtful entries that are known to have changed nothing, or whose difference is known.
    private var settled: UInt64 = 0
    private var lastResult: MonotonicTime
    private var notBefore: MonotonicTime

    private static let pauseMin: Duration = .seconds(1)
    /// It leaves time to find and confirm a difference within a minute.
    private static let pauseMax: Duration = .seconds(30)
    /// The pause after a comparison, as a multiple of the time that it took.
    private static let pauseFactor = 10
    /// Without a cause, the interval is a second for each megabyte that is hashed, and at least this.
    private static let intervalMin: Duration = .seconds(30)
    /// A store up to this size is also compared as soon as the member is met.
    private static let quickMegabytes: Int64 = 256
    /// etcd is asked for a hash then only below this size, which it reads in a moment from any disk.
    private static let quickEtcdMegabytes: Int64 = 1
    /// After this time a member that answers is taken to have applied an entry.
    private static let lagMax: Duration = .seconds(60)

    init(at now: MonotonicTime) { (lastResult, notBefore) = (now, now) }

    /// Whether a comparison is due. If so, `end` has to be called with its result.
    mutating func begin(at now: MonotonicTime, _ doubt: Doubt, megabytes: Int64, isEtcd: Bool = false) -> Bool
    {
        let isQuick = isEtcd ? megabytes < Self.quickEtcdMegabytes : megabytes <= Self.quickMegabytes
        let isUnknown = !agrees && difference == nil && isQuick
        let hasCause = isSuspect || isWanted || isHashDue || doubt.count > settled || isUnknown
        // Equal revisions would not show that a difference in the keys is gone.
        let canSpareHash = isEtcd && !hasCause && difference == nil
        let isOld = now - lastResult >= max(Self.intervalMin, .seconds(canSpareHash ? 0 : megabytes))
        guard running == nil, now >= notBefore, hasCause || isOld || isNew && canSpareHash else {
            return false
        }
        (running, sparesHash, isNew, isHashDue) = ((now, doubt), canSpareHash, false, false)
        return true
    }

    mutating func end(_ result: Comparison.Result, at now: MonotonicTime) {
        guard let (began, doubt) = running else { return }
        (running, isWanted) = (nil, false)
        notBefore = now + min(max(Self.pauseMin, (now - began) * Self.pauseFactor), Self.pauseMax)
        switch result {
        // Under load, revisions alone seldom prove anything. That is no reason to ask again sooner.
        case .unknown, .silent: guard sparesHash else { return }
        case .same(let revision, let isCurrent):
            isSuspect = false
            if revision >= difference?.revision ?? 0 { (difference, agrees) = (nil, true) }
            if isCurrent || revision > doubt.revision || began - doubt.time >= Self.lagMax {
                settled = doubt.count
            }
        case .different where difference == nil && !isSuspect:
            isSuspect = true
            notBefore = now + Self.pauseMin
        case .different(let what, let revision):
            difference =
                difference
                ?? Difference(
                    what: what, revision: revision, isExplained: doubt.count > settled,
                    followsIntrusion: doubt.intrusion > settled)
            (isSuspect, agrees, settled) = (false, false, doubt.count)
        }
        lastResult = now
    }
}
