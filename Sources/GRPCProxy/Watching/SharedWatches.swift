import EtcdAPI
import Telemetry

/// Brings watchers together with the watches of the cluster that they can share.
///
/// For one subject there may be several watches: a watcher that wants old events gets one of its own, until
/// that is as far as another.
final class SharedWatches {
    private unowned let calls: ProxyCalls
    private var watches: [WatchSubject: [SharedWatch]] = [:]

    private static let patience: Duration = .seconds(5)

    init(_ calls: ProxyCalls) { self.calls = calls }

    var members: Members { calls.members }
    var namespace: Namespace? { calls.namespace }
    /// The newest that the proxy has told anybody.
    var revision: Int64 { calls.header.revision }

    func heard(_ header: AnswerHeader) { calls.heard(header) }

    /// Lets the cluster judge a new watcher. An open watch proves nothing: it was judged when it began, and
    /// its caller may have lost the permission since.
    func admit(_ follower: Follower) {
        guard fitting(follower) != nil else { return open(for: follower) }
        follower.awaitsVerdict = true
        let subject = follower.subject
        members.ask(.txn, subject.permissionProbe, as: subject.caller, within: Self.patience) {
            [self] answer in
            guard follower.awaitsVerdict else { return }
            follower.awaitsVerdict = false
            // A watch of its own brings the refusal in the form that clients know, or waits for a member.
            if case .success = answer { join(follower) } else { open(for: follower) }
        }
    }

    /// Finds a watch for a watcher that was admitted, or begins one. `created` is told when the cluster has
    /// taken it, once.
    func join(_ follower: Follower) {
        guard let watch = fitting(follower) else { return open(for: follower) }
        watch.add(follower)
        calls.metrics.sharedWatchers.add(1)
    }

    /// A watch that has told no more than the watcher knows; of several, that which is farthest.
    private func fitting(_ follower: Follower) -> SharedWatch? {
        (watches[follower.subject] ?? [])
            .filter { follower.next == 0 || $0.next > 0 && $0.next <= follower.next }
            .max { $0.next < $1.next }
    }

    private func open(for follower: Follower) {
        let watch = SharedWatch(self, follower.subject, from: follower.next)
        watches[follower.subject, default: []].append(watch)
        watch.add(follower)
        watch.open()
    }

    func leave(_ follower: Follower) {
        follower.awaitsVerdict = false
        guard let watch = follower.source else { return }
        if watch.followers.count > 1 { calls.metrics.sharedWatchers.add(-1) }
        watch.remove(follower)
    }

    /// So many have lost their watch at once.
    func dropped(_ count: Int) { calls.metrics.sharedWatchers.add(1 - max(1, count)) }

    func forget(_ watch: SharedWatch) {
        guard var known = watches[watch.subject] else { return }
        known.removeAll { $0 === watch }
        watches[watch.subject] = known.isEmpty ? nil : known
    }

    /// Ends those watches that are exactly as far as this one: who follows them follows it.
    func mergeInto(_ watch: SharedWatch) {
        guard let known = watches[watch.subject], known.count > 1, watch.hasBegun else { return }
        for other in known where other !== watch && other.hasBegun && other.next == watch.next {
            watch.absorb(other)
            calls.metrics.sharedWatchers.add(1)
        }
    }

    /// An answer of the cluster went to so many.
    func told(_ count: Int) { calls.metrics.sharedEvents.add(max(0, count - 1)) }
}
