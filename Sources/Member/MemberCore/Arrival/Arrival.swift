import Journal
import Raft
import Store

/// Decides from the answers of the others what a member without data does (--initial-cluster-state=auto). It
/// touches no disk, socket or clock.
///
/// An empty volume cannot tell whether its member has voted before. So the member heals, unless there was a
/// moment at which all members were empty and it had this very volume. Each empty volume therefore has a
/// random ticket, and a `Charter` lists the tickets of such a moment.
package struct Arrival {
    /// What a member says while it waits.
    package struct Vacancy: Equatable, Sendable {
        package var name: String
        package var ticket: UInt64
        /// Describes the cluster that it would found. It is nil if the member would found none.
        package var origin: String?

        package init(name: String, ticket: UInt64, origin: String?) {
            (self.name, self.ticket, self.origin) = (name, ticket, origin)
        }
    }

    /// What a running member says of its cluster.
    package struct View: Equatable, Sendable {
        package var clusterID: UInt64
        package var members: [ClusterMember]
        /// Whether a majority has confirmed a leader, and with that the members, since the question.
        package var isConfirmed: Bool
        package var charter: Charter?

        package init(clusterID: UInt64, members: [ClusterMember], isConfirmed: Bool, charter: Charter?) {
            (self.clusterID, self.members) = (clusterID, members)
            (self.isConfirmed, self.charter) = (isConfirmed, charter)
        }
    }

    package enum Answer: Equatable, Sendable {
        case waiting(Vacancy)
        case running(View)
        case silent(reason: String)
    }

    package enum Decision: Equatable {
        case found(Charter)
        /// The member takes these ids, and gets everything from the others before it votes.
        case heal(LogMetadata, among: [ClusterMember])
        /// The text says for whom.
        case wait(String)
    }

    package let ticket: UInt64
    /// The ids of the data in the directory, if that is of a member which was removed.
    package let former: LogMetadata?
    /// Set if all members were empty in the last round.
    private var draft: Charter?

    package init(ticket: UInt64, former: LogMetadata? = nil) { (self.ticket, self.former) = (ticket, former) }

    /// Takes one round of answers, by the names of all other listed members. A round must begin after the one
    /// before has ended. `own` is this member as a founder, and `origin` is that of its `Vacancy`.
    package mutating func decide(
        as own: ClusterMember, origin: String?, _ answers: [String: Answer]
    ) -> Decision {
        let (before, answers) = (draft.take(), answers.sorted { $0.key < $1.key })
        let origin = former == nil ? origin : nil
        let views = answers.compactMap { if case .running(let view) = $0.value { view } else { nil } }
        if let charter = charter(in: views, of: own), charter.origin == origin { return .found(charter) }
        if let view = views.first(where: \.isConfirmed) { return enter(view, as: own) }
        var (tickets, awaited) = ([ticket], [String]())
        for (name, answer) in answers {
            switch answer {
            case .silent(let reason): awaited.append("\(name), which does not answer (\(reason))")
            case .running: awaited.append("\(name), which has data but no leader")
            case .waiting(let other) where other.name != name:
                awaited.append("\(name), at whose address \(other.name) answers")
            case .waiting(let other) where origin != nil && other.origin != origin:
                awaited.append("\(name), which would found \(other.origin ?? "nothing")")
            case .waiting(let other): tickets.append(other.ticket)
            }
        }
        guard awaited.isEmpty else { return .wait(awaited.joined(separator: "; ")) }
        guard let origin else { return .wait("a cluster that has a leader") }
        // The answers of one round are of different moments, and data may have moved between them. If two
        // rounds have the same tickets, all volumes were empty between the two.
        let charter = Charter(tickets: tickets.sorted(), origin: origin)
        draft = charter
        return charter == before ? .found(charter) : .wait("a second answer of all members")
    }

    /// The charter by which others have founded a cluster with this volume, if the member is still expected.
    private func charter(in views: [View], of own: ClusterMember) -> Charter? {
        for view in views {
            let record = view.members.first { $0.id == own.id }
            // A member with client URLs has served, so this volume is a copy from before the founding.
            if record.map({ !$0.clientURLs.isEmpty }) ?? view.isConfirmed { return nil }
        }
        return views.compactMap(\.charter).first { $0.tickets.contains(ticket) }
    }

    private func enter(_ view: View, as own: ClusterMember) -> Decision {
        let cluster = "cluster \(String(view.clusterID, radix: 16))"
        if let former, former.clusterID != view.clusterID {
            return .wait("the cluster of its data, which is not \(cluster)")
        }
        let record = view.members.first { !Set($0.peerURLs).isDisjoint(with: own.peerURLs) }
        guard let id = record?.id, id != former?.memberID else {
            return .wait("\(cluster) to add it, by --members-file or `etcdctl member add`")
        }
        guard view.members.canSpare(id) else {
            return .wait("\(cluster) to have a majority without it: add it as a learner")
        }
        return .heal(LogMetadata(memberID: id, clusterID: view.clusterID), among: view.members)
    }
}

extension [ClusterMember] {
    /// Whether the others can elect a leader and commit while `member` heals.
    package func canSpare(_ member: MemberID) -> Bool {
        let voters = filter { !$0.isLearner }
        return voters.count { $0.id != member } > voters.count / 2
    }
}
