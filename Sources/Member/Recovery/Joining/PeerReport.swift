import Journal
import Raft
import Store

/// What a peer says of itself when it is probed (docs/protocol/members.md).
package enum PeerReport: Equatable, Sendable {
    case silent(reason: String)
    case waiting(Waiting)
    case running(Running)
    /// All that `PeerReports` keeps of a running member of another history.
    case foreign(Provenance.Difference)

    /// What a probe asks for.
    package struct Question: Equatable, Sendable {
        package static let plain = Question("plain")
        /// The response waits for a ReadIndex. A member without data asks this, and one that is to stop.
        package static let confirmation = Question("confirm")

        package let text: String

        package init(_ text: String) { self.text = text }

        package static func removal(of asker: LogMetadata) -> Question {
            Question("\(String(asker.clusterID, radix: 16))/\(asker.memberID.hex)")
        }
    }

    /// The request of a member without data that the leader remove the member whose place it takes.
    package struct Claim: Equatable, Sendable {
        package var member: MemberID
        /// Whether that is a learner which is not meant to become a voter.
        package var staysLearner: Bool

        package init(member: MemberID, staysLearner: Bool) {
            (self.member, self.staysLearner) = (member, staysLearner)
        }

        package var text: String { member.hex + (staysLearner ? " learner" : "") }

        /// Reads `text`.
        package init?(_ text: String) {
            let words = text.split(separator: " ")
            guard let member = words.first.flatMap({ MemberID(hex: $0) }) else { return nil }
            self.init(member: member, staysLearner: words.contains("learner"))
        }
    }

    /// A member in an `EmptyStart`.
    package struct Waiting: Equatable, Sendable {
        package var name: String
        /// Nil while the member must not be added.
        package var ticket: UInt64?
        /// Describes the cluster that it would bootstrap. It is nil if the member would bootstrap none.
        package var origin: String?
        package var claim: Claim?
        /// What it waits for, in its own words.
        package var awaited: String?

        package init(name: String, ticket: UInt64?, origin: String?) {
            (self.name, self.ticket, self.origin) = (name, ticket, origin)
        }
    }

    /// How far a member with --shutdown-quorum-timeout is on its way out.
    package enum Departure: Sendable { case staying, waiting, going }

    /// A member with data. etcd tells only the first two fields.
    package struct Running: Equatable, Sendable {
        package var clusterID: UInt64
        package var members: [ClusterMember]
        /// Whether a ReadIndex has confirmed a leader, and with that the members, since the probe.
        package var isConfirmed = false
        package var proof: BootstrapProof?
        package var history: History?
        package var forcedRemovals: [MemberID: ForcedRemoval] = [:]
        /// Whether it would follow a `Claim` as the leader.
        package var replacesMembers = false
        package var hasRemovedAsker = false
        /// Whether its database is well below its quota.
        package var hasRoom = false
        package var isReclaiming = false
        /// That of its --members-file.
        package var listChecksum: String?
        package var departure = Departure.staying
        /// The members that it has called with success; none while it heals or its disk stalls. Nil if it
        /// does not tell.
        package var reached: Set<MemberID>?
        /// Whether it knows of damage in its database.
        package var isDamaged = false
        /// The last entry that its WAL has. Nil if it does not tell.
        package var durableIndex: LogIndex?
        /// Its --leader-priority while it leads or could, and otherwise 0.
        package var leaderPriority: UInt = 0
        /// Whether the leadership has moved to it or from it of late, and has to stay where it is.
        package var pinsLeader = false
        /// See `Probations`.
        package var onProbation: Set<MemberID> = []
        /// That of /version, without the patch number. Nil unless the probe has asked for it.
        package var version: ClusterVersion?

        package init(clusterID: UInt64, members: [ClusterMember]) {
            (self.clusterID, self.members) = (clusterID, members)
        }

        package var clusterName: String { "cluster " + String(clusterID, radix: 16) }

        package func lists(_ id: MemberID) -> Bool { members.contains { $0.id == id } }
    }

    package var waiting: Waiting? { if case .waiting(let waiting) = self { waiting } else { nil } }
    package var running: Running? { if case .running(let running) = self { running } else { nil } }
    package var isSilent: Bool { if case .silent = self { true } else { false } }

    /// What a member with data of this provenance may know of the report.
    package func admitted(by provenance: Provenance?) -> PeerReport {
        running.flatMap { provenance?.difference(to: $0) }.map(PeerReport.foreign) ?? self
    }
}
