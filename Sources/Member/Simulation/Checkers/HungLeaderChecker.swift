import Raft
import Replication

/// Checks that another member becomes the leader when the leader's disk, its apply worker or its search for
/// expired leases hangs without an error, because that leader cannot do its work.
///
/// It does so in the calm, when all other members work and clients write.
struct HungLeaderChecker {
    /// The time in microseconds for which the work hangs, and the time after which another member must lead,
    /// with the elections.
    static let time: UInt64 = 12_000_000

    private var leader: MemberID?
    private var work = Impediment.disk

    /// Makes some work of the leader hang, if the others are a quorum without it.
    mutating func begin(_ cluster: Cluster) {
        guard let member = cluster.members.first(where: { $0.running?.leads == true }),
            let voters = member.running?.replica.configuration.voters, voters.count >= 3,
            voters.allSatisfy({ cluster.member($0)?.running != nil }),
            voters.allSatisfy({ cluster.member($0)?.isHealing == false })
        else { return }
        leader = member.id
        work = cluster.chance.pick(Impediment.allCases)
        member.hangs[work] = cluster.now + HungLeaderChecker.time
        cluster.note("the \(work) of member \(member.place), the leader, hangs")
    }

    /// What is wrong at the end, or nil.
    func verdict(_ cluster: Cluster) -> String? {
        guard let leader else { return nil }
        let others = cluster.members.filter { $0.id != leader && $0.running?.leads == true }
        let time = HungLeaderChecker.time / 1_000_000
        return others.isEmpty
            ? "the \(work) of leader \(leader.hex) hangs for \(time) s, and nobody else leads" : nil
    }
}
