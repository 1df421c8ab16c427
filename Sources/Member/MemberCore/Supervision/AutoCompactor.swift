/// Decides when automatic compaction runs, and at which revision. The caller passes the time and the
/// revision.
///
/// periodic(P): the revision is sampled ten times in each interval I = min(P, 1 h). When the samples reach
/// back P, and after each further I, everything older than P is removed. revision(R): every five minutes all
/// but the last R revisions are removed. Only the leader compacts; on other members no time passes for these
/// rules.
package struct AutoCompactor {
    package enum Mode: Equatable, Sendable {
        case off
        case periodic(Duration)
        case revision(Int64)
    }

    static let revisionInterval: Duration = .seconds(300)
    static let longestInterval: Duration = .seconds(3600)

    private let mode: Mode
    /// The samples of the periodic mode, one for each tenth of the interval, the oldest first.
    private var samples: [Int64] = []
    private var nextLook: Instant
    private var lastSuccess: Instant
    private var lastCompacted: Int64 = 0
    private var pending: Int64?

    init(mode: Mode, now: Instant) {
        self.mode = mode
        nextLook = now
        lastSuccess = now
        if case .revision = mode { nextLook = now + Self.revisionInterval }
    }

    /// The time of the next call of `due`, or nil when automatic compaction is off.
    var next: Instant? { mode == .off ? nil : nextLook }

    private var interval: Duration {
        if case .periodic(let period) = mode { return min(period, Self.longestInterval) }
        return Self.revisionInterval
    }

    private var samplesMax: Int {
        guard case .periodic(let period) = mode else { return 1 }
        return Int(period / (interval / 10)) + 1
    }

    /// The revision at which to compact now, or nil. The caller proposes the compaction, and then calls
    /// `finished`.
    mutating func due(at now: Instant, revision: Int64, isLeader: Bool) -> Int64? {
        guard mode != .off, pending == nil, now >= nextLook else { return nil }
        switch mode {
        case .off: return nil
        case .periodic(let period):
            nextLook = now + interval / 10
            guard isLeader else {
                samples.removeAll()
                lastSuccess = now
                return nil
            }
            samples.append(revision)
            if samples.count > samplesMax { samples.removeFirst() }
            guard samples.count == samplesMax, now - lastSuccess >= min(period, interval) else { return nil }
            pending = samples[0] == lastCompacted ? nil : samples[0]
        case .revision(let kept):
            nextLook = now + Self.revisionInterval
            let target = revision - kept
            guard isLeader, target > 0, target != lastCompacted else { return nil }
            pending = target
        }
        return pending
    }

    /// Has to be called after the compaction that `due` has asked for. After a failure it is tried again at
    /// the next sample.
    mutating func finished(at now: Instant, succeeded: Bool) {
        guard let revision = pending else { return }
        pending = nil
        if succeeded {
            lastCompacted = revision
            lastSuccess = now
        }
    }
}
