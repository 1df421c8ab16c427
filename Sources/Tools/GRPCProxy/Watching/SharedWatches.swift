import EtcdAPI
import HTTP
import Telemetry

/// Brings watchers together with the watches of the cluster that they can share.
///
/// For one subject there may be several watches: a watcher that wants old events gets one of its own, until
/// that is as far as another.
final class SharedWatches {
    private unowned let calls: ProxyCalls
    private var watches: [WatchSubject: [SharedWatch]] = [:]

    /// For the subjects about which the cluster is being asked, the watchers that have come since.
    private var unjudged: [WatchSubject: [Follower]] = [:]
    /// By the number of their connection.
    private var shares: [UInt64: PassShare] = [:]
    /// The count of `shares` at which those without a stream are dropped.
    private var sharesMax = 64

    private static let patience: Duration = .seconds(5)

    init(_ calls: ProxyCalls) { self.calls = calls }

    var members: Members { calls.members }
    var namespace: Namespace? { calls.namespace }
    /// The newest that the proxy has told anybody.
    var revision: Int64 { calls.header.revision }

    func heard(_ header: AnswerHeader) { calls.heard(header) }

    /// What the watch streams of a call's connection have in common.
    func share(of call: GRPCCall) -> PassShare {
        if let share = shares[call.connectionNumber] { return share }
        if shares.count >= sharesMax {
            for number in Array(shares.keys) where isKnownUniquelyReferenced(&shares[number]) {
                shares[number] = nil
            }
            sharesMax = 2 * shares.count + 64
        }
        let share = PassShare()
        shares[call.connectionNumber] = share
        return share
    }

    /// Lets the cluster judge a new watcher. An open watch proves nothing: it was judged when it began, and
    /// its caller may have lost the permission since.
    func admit(_ follower: Follower) {
        guard fitting(follower) != nil else { return open(for: [follower]) }
        follower.awaitsVerdict = true
        if unjudged[follower.subject]?.append(follower) == nil { judge([follower], follower.subject) }
    }

    /// Asks once for all these watchers. Those that come meanwhile share the next question.
    private func judge(_ followers: [Follower], _ subject: WatchSubject) {
        unjudged[subject] = followers.isEmpty ? nil : []
        if followers.isEmpty { return }
        members.ask(.txn, subject.permissionProbe, as: subject.caller, within: Self.patience) {
            [self] answer in
            let judged = followers.filter(\.awaitsVerdict)
            for follower in judged { follower.awaitsVerdict = false }
            if case .success = answer {
                for follower in judged { join(follower) }
            } else {
                // A new watch brings the refusal in the form that clients know, or waits for a member.
                for alike in Dictionary(grouping: judged, by: \.next).values { open(for: alike) }
            }
            judge(unjudged[subject] ?? [], subject)
        }
    }

    /// Finds a watch for a watcher that was admitted, or begins one. `created` is told when the cluster has
    /// taken it, once.
    func join(_ follower: Follower) {
        guard let watch = fitting(follower) else { return open(for: [follower]) }
        watch.add(follower)
        calls.metrics.sharedWatchers.add(1)
    }

    /// A watch that has told no more than the watcher knows; of several, that which is farthest.
    ///
    /// One that begins at a future revision would withhold events from a watcher that wants whatever is new.
    private func fitting(_ follower: Follower) -> SharedWatch? {
        (watches[follower.subject] ?? [])
            .filter { !$0.isWithinRevision }
            .filter { follower.next == 0 ? $0.next <= revision + 1 : $0.next > 0 && $0.next <= follower.next }
            .max { $0.next < $1.next }
    }

    /// Begins a watch for watchers with the same subject and the same next revision.
    private func open(for followers: [Follower]) {
        guard let first = followers.first else { return }
        let watch = SharedWatch(self, first.subject, from: first.next)
        watches[first.subject, default: []].append(watch)
        for follower in followers { watch.add(follower) }
        calls.metrics.sharedWatchers.add(followers.count - 1)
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
        for other in known
        where other !== watch && other.hasBegun && other.next == watch.next && !other.isWithinRevision {
            watch.absorb(other)
            calls.metrics.sharedWatchers.add(1)
        }
    }

    /// An answer of the cluster went to so many.
    func told(_ count: Int) { calls.metrics.sharedEvents.add(max(0, count - 1)) }
}
