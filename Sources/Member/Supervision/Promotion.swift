import Raft
import Recovery
import Store
import Time

/// Says when the leader promotes a learner that was added to become a voter (`ClusterMember.becomesVoter`).
///
/// A learner keeps up when it has everything that the leader had `keepUpTime` ago. Nine tenths of the log,
/// which is enough for `member promote`, may be minutes behind. Writes would then wait if the new voter is
/// needed for the quorum.
struct Promotion {
    private let keepUpTime: Duration
    /// The last index of the leader at each tick of that time, the oldest first.
    private var marks: [(time: MonotonicTime, last: LogIndex)] = []
    private var lastAttempt: MonotonicTime?

    private static let retryInterval = Duration.seconds(1)

    init(keepUpTime: Duration) { self.keepUpTime = keepUpTime }

    /// Has to be called at every tick. Returns the learner to promote now.
    mutating func candidate(_ state: MemberState, mayPromote: Bool, at now: MonotonicTime) -> MemberID? {
        guard state.leads, let own = state.progress[state.localID] else {
            marks.removeAll()
            return nil
        }
        marks.append((now, own))
        guard let place = marks.lastIndex(where: { now - $0.time >= keepUpTime }) else { return nil }
        marks.removeFirst(place)
        let mark = marks[0].last
        let ready = state.members.filter { member in
            member.becomesVoter && member.isStarted && state.progress[member.id].map { $0 >= mark } == true
        }
        guard mayPromote, ready.count >= Self.readyMin(state),
            lastAttempt.map({ now - $0 >= Self.retryInterval }) ?? true
        else { return nil }
        lastAttempt = now
        return ready[0].id
    }

    /// Two voters stop when either is lost, which is worse than one. So a sole voter whose list names three
    /// or more waits until two learners keep up, unless etcd allows only one.
    private static func readyMin(_ state: MemberState) -> Int {
        guard state.voterCount == 1, !state.hasEtcd, let list = state.list, list.checksum != nil else {
            return 1
        }
        let learnerCount = state.members.count { $0.isLearner && !$0.becomesVoter }
        return list.peers.count - learnerCount > 2 ? 2 : 1
    }
}
