import Synchronization

/// Tells for how long a member has had a revision, for `etcdctl top --holder`. The store keeps no times.
///
/// It has a sample for each second with a write. When they become too many, the older ones are thinned out,
/// so an age is told too short by a small share of itself.
package final class RevisionAges: Sendable {
    private static let samplesMax = 1024

    /// At each time the member had reached that revision.
    private let samples = Mutex<[(revision: Int64, time: Duration)]>([])

    package init() {}

    func note(_ revision: Int64, at now: Duration) {
        samples.withLock { samples in
            if let last = samples.last, revision == last.revision || now - last.time < .seconds(1) { return }
            if samples.count == Self.samplesMax {
                // A sample goes if the next one is near enough to stand for it. The first one always stays.
                var kept = [samples[0]]
                for (sample, next) in zip(samples.dropFirst(), samples.dropFirst(2))
                where next.time - kept[kept.count - 1].time > (now - next.time) / 20 {
                    kept.append(sample)
                }
                samples = kept + samples.suffix(1)
            }
            samples.append((revision, now))
        }
    }

    /// It is never too long, and zero for a revision that has just come.
    func age(of revision: Int64, at now: Duration) -> Duration {
        samples.withLock { $0.first { $0.revision >= revision } }.map { now - $0.time } ?? .zero
    }
}
