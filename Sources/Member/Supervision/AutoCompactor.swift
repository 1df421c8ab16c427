import Time

/// Decides when automatic compaction runs, and at which revision. The caller passes the time and the
/// revisions.
///
/// periodic(P): the revision is sampled ten times in each interval I = min(P, 1 h). When the samples reach
/// back P, and after each further I, everything older than P is removed. revision(R): every five minutes all
/// but the last R revisions are removed.
///
/// Only the leader compacts, but every member takes samples, as in etcd's v3compactor/periodic.go. Unlike
/// there, the samples also outlast a restart.
package struct AutoCompactor {
    package enum Mode: Equatable, Sendable {
        case off
        case periodic(Duration)
        case revision(Int64)
    }

    static let revisionInterval: Duration = .seconds(300)
    static let longestInterval: Duration = .seconds(3600)
    /// The samples are saved at most so often, and at most so many of them for one period.
    private static let (savingPause, savedMax) = (Duration.seconds(5), 100)

    private let mode: Mode
    /// The oldest first. A sample goes when the next one is a period old.
    private var samples: [(time: MonotonicTime, revision: Int64)]
    private var nextLook: MonotonicTime
    private var nextSaving: MonotonicTime
    private var lastSuccess: MonotonicTime?
    private var isPending = false
    /// What the caller has to save for the next start. It takes the value.
    var unsaved: RevisionSamples?

    init(mode: Mode, saved: RevisionSamples = RevisionSamples(), now: MonotonicTime) {
        self.mode = mode
        samples = saved.all.map { (now + (.zero - $0.age), $0.revision) }
        (nextLook, nextSaving) = (now, now)
        if case .revision = mode { nextLook = now + Self.revisionInterval }
    }

    /// The time of the next call of `due`, or nil when automatic compaction is off.
    var next: MonotonicTime? { mode == .off ? nil : nextLook }

    /// The revision at which to compact now, or nil. The caller proposes the compaction, and then calls
    /// `finished`.
    mutating func due(at now: MonotonicTime, _ revisions: Revisions, isLeader: Bool) -> Int64? {
        guard !isPending, now >= nextLook else { return nil }
        let compacted = max(revisions.compaction ?? 0, 0)
        let target: Int64
        switch mode {
        case .off: return nil
        case .periodic(let period):
            let interval = min(period, Self.longestInterval)
            nextLook = now + interval / 10
            sample(revisions.keys, at: now, keeping: period)
            if revisions.keys > compacted, now >= nextSaving {
                save(at: now, spacing: period / Self.savedMax)
            }
            let hasRested = lastSuccess.map { now - $0 >= interval } ?? true
            guard hasRested, now - samples[0].time >= period else { return nil }
            target = samples[0].revision
        case .revision(let kept):
            nextLook = now + Self.revisionInterval
            target = revisions.keys - kept
        }
        isPending = isLeader && target > compacted
        return isPending ? target : nil
    }

    /// Has to be called after the compaction that `due` has asked for. After a failure it is tried again at
    /// the next sample.
    mutating func finished(at now: MonotonicTime, succeeded: Bool) {
        isPending = false
        if succeeded { lastSuccess = now }
    }

    private mutating func sample(_ revision: Int64, at now: MonotonicTime, keeping period: Duration) {
        // Samples above the store's revision are those of data that it has replaced.
        if samples.last?.revision ?? 0 > revision { samples = [] }
        if samples.last?.revision != revision { samples.append((now, revision)) }
        let expired = samples.prefix { now - $0.time >= period }.count
        samples.removeFirst(max(expired - 1, 0))
    }

    private mutating func save(at now: MonotonicTime, spacing: Duration) {
        var saved = RevisionSamples()
        for (time, revision) in samples where saved.all.last.map({ $0.age - (now - time) >= spacing }) ?? true
        {
            saved.all.append(RevisionSamples.Sample(age: now - time, revision: revision))
        }
        (unsaved, nextSaving) = (saved, now + Self.savingPause)
    }
}
