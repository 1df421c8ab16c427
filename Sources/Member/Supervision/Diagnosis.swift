import Raft
import Recovery
import Store
import Time

/// Says for whom a running member waits. It decides nothing.
struct Diagnosis {
    private(set) var waits: [Supervisor.Need: String] = [:]
    /// What the last probe has found at each member that has not been connected for a while.
    private(set) var absentPeers: [MemberID: PeerReport] = [:]
    /// Whether a leader or a peer has been missing for longer than a restart or an election takes.
    private(set) var isTroubled = false

    private let settings: Supervisor.Settings
    private let began: MonotonicTime
    private var lastWhole: MonotonicTime

    /// The time between two rounds that only serve to report.
    static let interval = Duration.seconds(10)
    /// A healing that ends sooner is not reported.
    private static let healingTimeMax = Duration.seconds(1)

    init(_ settings: Supervisor.Settings, at now: MonotonicTime) {
        (self.settings, began, lastWhole) = (settings, now, now)
    }

    mutating func tick(_ reports: PeerReports, _ state: MemberState, isReady: Bool, at now: MonotonicTime) {
        if state.isWhole { lastWhole = now }
        isTroubled = now - lastWhole >= max(.seconds(3), settings.electionTimeout * 3)
        let absent = isTroubled ? state.unconnected.filter { reports.hasAsked($0.peerURLs) } : []
        absentPeers = Dictionary(uniqueKeysWithValues: absent.map { ($0.id, reports[$0.peerURLs]) })

        let callers = reports.callers.filter { now - $0.time < Self.interval }
        let strangers =
            reports.strangers(among: absent.map(NamedPeer.init))
            + callers.map { $0.peer.described("takes this member for its peer") }.sorted()
        waits[.oneCluster] = strangers.isEmpty ? nil : strangers.joined(separator: "; ")

        let voters = state.others.filter { !$0.isLearner }.map(NamedPeer.init)
        let areProbed = !voters.isEmpty && voters.allSatisfy { reports.hasAsked($0.urls) }
        let lacksLeader = isTroubled && state.leader == nil && areProbed
        waits[.leader] = lacksLeader ? voters.map(reports.state).joined(separator: "; ") : nil

        let isHealing = settings.isHealing && !isReady && now - began >= Self.healingTimeMax
        waits[.healing] = isHealing ? state.awaitedByHealing : nil
    }
}

extension MemberState {
    fileprivate var awaitedByHealing: String {
        switch healing {
        case .answer(let voter):
            let place = members.first { $0.id == voter }.map {
                " (\($0.name), \($0.peerURLs.joined(separator: ",")))"
            }
            return "an answer of member \(voter.hex)\(place ?? ""): start it, or remove it if it is lost"
        case .leader: return "a leader, which the other members have to elect"
        case .entries: return "the leader's data"
        case nil where membership.localRole == .comingVoter:
            return "its promotion by the leader. A sole voter promotes nobody until two new members keep up"
        case nil: return "a leader, and a majority whose state is compared with this one"
        }
    }
}
