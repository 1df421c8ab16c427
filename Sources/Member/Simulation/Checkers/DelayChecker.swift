import Raft
import Replication

/// Counts the message delays of calls and events among members that are far apart.
///
/// It watches the second half of the calm in a distant run. It leaves out what may have waited behind an
/// entry that writes no keys, which only the leader commits. The majority of each kind at a member decides.
struct DelayChecker {
    /// For threads and disks. It is shorter than any link.
    private static let slack: UInt64 = 15_000

    private struct Kind: Hashable {
        var name: String
        var member: Int
    }

    private var tallies: [Kind: (count: Int, late: Int)] = [:]
    /// When each entry was first sent.
    private var appended: [LogIndex: Moment] = [:]
    /// The newest entry that writes no keys, and when an append last showed that it was not committed.
    private var obstacle = (index: LogIndex(0), lastSeen: Moment.start)

    mutating func noteSending(of message: Message, in cluster: Cluster) {
        guard case .append(let append) = message.payload, Self.watches(cluster.now, in: cluster) else {
            return
        }
        for entry in append.entries where appended[entry.index] == nil {
            appended[entry.index] = cluster.now
            if !entry.writesKeys { obstacle.index = entry.index }
        }
        if append.commit < obstacle.index { obstacle.lastSeen = cluster.now }
    }

    /// A member gives an entry to its state machine, which makes the events.
    mutating func noteCommit(of entry: Entry, at member: Member, in cluster: Cluster) {
        guard let began = appended[entry.index], entry.writesKeys,
            let way = Way(to: member, in: cluster)
        else { return }
        note("events", at: member, since: began, aim: way.delay + way.confirmation, in: cluster)
    }

    mutating func noteEnd(
        of operation: Operation, begunAt began: Moment, at member: Member, in cluster: Cluster
    ) {
        guard Self.watches(began, in: cluster), let way = Way(to: member, in: cluster) else { return }
        let aim = 2 * way.delay + way.confirmation
        switch operation {
        case .range where !operation.isSerializable:
            note("reads", at: member, since: began, aim: aim, in: cluster)
        case .keepAlive: note("renewals", at: member, since: began, aim: max(aim, way.round), in: cluster)
        case _ where operation.writesKeys: note("writes", at: member, since: began, aim: aim, in: cluster)
        default: break
        }
    }

    /// What takes more delays than it needs, or nil.
    var verdict: String? {
        tallies.filter { $1.count >= 5 && $1.late > $1.count / 2 }
            .map {
                "\($1.late) of \($1.count) \($0.name) at member \($0.member) take a message delay too many"
            }
            .min()
    }

    private static func watches(_ moment: Moment, in cluster: Cluster) -> Bool {
        cluster.scenario.isDistant && cluster.phase == .calm
            && moment > cluster.calmBegins + cluster.scenario.calmTime / 2
    }

    private mutating func note(
        _ name: String, at member: Member, since began: Moment, aim: UInt64, in cluster: Cluster
    ) {
        guard began > obstacle.lastSeen else { return }
        let kind = Kind(name: name, member: member.place)
        let tally = tallies[kind] ?? (0, 0)
        tallies[kind] = (tally.count + 1, tally.late + (cluster.now - began > aim + Self.slack ? 1 : 0))
    }

    /// The times between a member and its leader, in microseconds.
    private struct Way {
        let delay: UInt64
        /// The leader's round trip to a majority.
        let round: UInt64
        /// That round, or nothing if the two are a majority and neither plays etcd.
        let confirmation: UInt64

        init?(to member: Member, in cluster: Cluster) {
            guard let id = member.running?.replica.status.leader, let leader = cluster.member(id),
                let voters = leader.running?.replica.configuration.voters, voters.contains(id)
            else { return nil }
            let delays = voters.compactMap(cluster.place).map { cluster.network.distance(leader.place, $0) }
            let isPair = member !== leader && voters.count <= 3 && voters.contains(member.id)
            delay = cluster.network.distance(leader.place, member.place)
            round = 2 * delays.sorted()[delays.count / 2]
            confirmation = isPair && member.etcdVersion == nil && leader.etcdVersion == nil ? 0 : round
        }
    }
}
