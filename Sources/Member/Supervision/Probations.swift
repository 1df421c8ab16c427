import Raft
import Store
import Time

/// The members whose last leadership was short. They must not ask for another until they have stayed
/// connected for much longer than that.
///
/// A member that crashes soon after each start remembers nothing, and the pause before its next start may
/// outlast any pin. So the others keep this record, and count from its return.
struct Probations {
    private struct Probation {
        let length: Duration
        var end: MonotonicTime
    }

    /// `since` is nil for the first leader that this member has seen, which may have led for long.
    private var leader: (id: MemberID, since: MonotonicTime?)?
    private var byMember: [MemberID: Probation] = [:]

    private static let shortLeadershipMax = Duration.seconds(300)

    var members: Set<MemberID> { Set(byMember.keys) }

    mutating func tick(_ state: MemberState, at now: MonotonicTime) {
        if let id = state.leader, id != leader?.id {
            endLeadership(at: now)
            leader = (id, leader == nil ? nil : now)
        }
        for (id, probation) in byMember {
            if !state.others.contains(where: { $0.id == id }) {
                byMember[id] = nil
            } else if !state.connected.contains(id) {
                byMember[id]?.end = now + probation.length
            } else if now >= probation.end {
                byMember[id] = nil
            }
        }
    }

    /// A member that stays connected has only handed over, and waits no longer than the pin holds.
    private mutating func endLeadership(at now: MonotonicTime) {
        guard let leader, let since = leader.since, now - since < Self.shortLeadershipMax else { return }
        let pinTime = LeaderPreference.pinTime
        byMember[leader.id] = Probation(length: pinTime + (now - since) * 2, end: now + pinTime)
    }
}
