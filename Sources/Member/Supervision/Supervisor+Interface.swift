import Raft
import Recovery
import Store

/// What the supervisor and its driver tell each other. Every action that can end later is ended by exactly
/// one input.
extension Supervisor {
    package struct Settings: Sendable {
        let name: String
        let electionTimeout: Duration
        /// A random number.
        let seed: UInt64
        package var clientURLs: [String] = []
        /// How far a learner may lag to be promoted.
        package var keepUpTime = Duration.seconds(1)
        package var compaction = AutoCompactor.Mode.off
        /// What the last `save` before this start has left.
        package var revisionSamples = RevisionSamples()
        package var reclaimsSpace = false
        package var enablesAuthentication = false
        /// The feature InitialCorruptCheck.
        package var comparesAtStart = false
        /// --corrupt-check-time and --compact-hash-check-time. Zero means never.
        package var (comparisonInterval, compactionComparisonInterval) = (Duration.zero, Duration.zero)
        /// --shutdown-quorum-timeout.
        package var stopTimeout = Duration.zero
        package var leaderPriority: UInt = 0
        /// Whether this start has made a new cluster.
        package var isBootstrapped = false
        /// Whether other machines can reach the peer port.
        package var hasPeerPortOnNetwork = false
        package var isHealing = false
        /// Whether the member heals with a state from before, which could be the wrong one.
        package var hasKeptState = false
        /// Whoever replaces members one by one takes the next one away when this one is ready. So a member
        /// that heals, and returns as a learner, is ready only once it votes.
        package var waitsForPromotion = false

        package init(name: String, electionTimeout: Duration, seed: UInt64) {
            (self.name, self.electionTimeout, self.seed) = (name, electionTimeout, seed)
        }
    }

    /// A member of another cluster, or of another history of this one, takes this one for its peer.
    package struct Call: Sendable {
        let clusterID: UInt64
        /// The peer URLs of the caller.
        let urls: [String]
        /// The member that it expects here.
        let member: MemberID

        package init(ofCluster id: UInt64, from urls: [String], to member: MemberID) {
            (clusterID, self.urls, self.member) = (id, urls, member)
        }
    }

    package enum Input {
        case tick
        /// Ends a `probe`, and has a report for each of its URLs.
        case reports([String: PeerReport])
        /// A member without data has probed this one.
        case asked
        case called(Call)
        /// Ends a `change`. It has the reason if that was refused.
        case changed(refusal: String?)
        /// Ends a `request`, at the latest after the request timeout.
        case requested(succeeded: Bool)
        /// Ends an `ask`. Nil if there was no response.
        case responded(Question, Question.Response?)
        case defragmented(succeeded: Bool)
    }

    package enum Action: Equatable {
        /// With `confirmsLeader` each peer waits for a ReadIndex before it responds.
        case probe([String], asksVersions: Bool, confirmsLeader: Bool)
        /// The driver makes the checks of `member add`, `member remove` or `member promote` first.
        case change(MembershipChange)
        case request(OwnRequest)
        case ask(Question)
        case defragment
        /// Nothing waits for it, and a failure does no harm.
        case save(RevisionSamples)

        /// This member leads, and Raft is to choose its successor among these voters.
        case handOver(among: [MemberID])
        case askForLeadership
        case arm(AlarmRecord)
        case disarm(AlarmRecord)
        /// The member may serve clients from now on.
        case serve
        /// The state that a healing member has kept is that of its cluster, or nothing can tell.
        case trustState
        /// The member sets its state aside, and gets all from the others. The text is the reason.
        case discardState(String)
        /// The stop that was requested may begin.
        case stop
        /// The process ends with this message.
        case refuseStart(String)
    }

    /// What a member can wait for.
    package enum Need: CaseIterable, Sendable {
        case leader
        case healing
        /// Members that take each other for peers serve different clusters.
        case oneCluster
        /// The leader cannot make the next change of the members.
        case members
        /// The member is to stop, and the others have no quorum without it.
        case quorum
    }
}
