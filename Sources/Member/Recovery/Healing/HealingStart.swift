import Journal
import Raft
import Store

/// Decides from the reports of its peers whether a member that has lost a part of its state may heal from
/// them, and under which ids. It touches no disk, socket or clock.
///
/// The WAL has both ids, and so has the mark of a stop. Without them the database or a snapshot has that of
/// the member, and only a running peer can tell that of the cluster. The member waits for one, as any start
/// waits for a majority.
package struct HealingStart {
    package enum Decision: Equatable {
        case heal(StartPlan.Grant)
        /// The others cannot do without the member, or do not know it.
        case refuse
        /// The text says for whom.
        case wait(String)
    }

    private let own: NamedPeer
    private let listed: [NamedPeer]
    private var refusalCount = 0

    /// A peer that has just started may not have applied all changes of the members yet, so it is asked in so
    /// many rounds.
    private static let refusalsMax = 5

    /// `own` is this member as its flags describe it.
    package init(as own: NamedPeer, in list: MemberList) {
        (self.own, listed) = (own, list.peers.filter { $0.name != own.name })
    }

    /// The peers that each round has to probe: those of the stored state, and those of the list.
    package func peers(_ survey: DirectorySurvey) -> [NamedPeer] {
        let stored = survey.members.map(NamedPeer.init)
        return (stored + listed.filter { line in !stored.contains { $0.urls == line.urls } })
            .filter { !$0.isAt(own.urls) }
    }

    package mutating func decide(_ survey: DirectorySurvey, _ responses: [String: PeerReport]) -> Decision {
        let (logged, peers) = (survey.identity, peers(survey))
        // What is left of the state proves no history. It is compared when the healing ends.
        let reports = PeerReports(responses, for: logged.map { Provenance(clusterID: $0.clusterID) })
        let known = logged?.memberID ?? own.id(among: survey.members)
        let running = peers.compactMap { reports[$0.urls].running }.filter { !$0.members.isEmpty }
        // A WAL that has lost nothing knows the voters better than a peer does, which may have been removed.
        let isIndispensable = known.flatMap { survey.configuration()?.canSpare($0) } == false
        if isIndispensable, survey.hasWholeLog { return .refuse }
        if logged == nil, let first = running.first {
            let candidate = Provenance(clusterID: first.clusterID)
            if let discord = reports.discord(among: peers, with: candidate) { return .wait(discord) }
        }
        for cluster in running {
            // A name proves nothing here, because a neighbouring cluster may have the same.
            guard let id = known ?? cluster.members.first(where: { own.isAt($0.peerURLs) })?.id,
                cluster.lists(id), cluster.members.canSpare(id)
            else { continue }
            let index = max(survey.databaseIndex, survey.outline?.state.commit ?? LogIndex(0))
            let isCovered = Self.isCovered(id, through: index, among: cluster.members, reports)
            return .heal(.init(LogMetadata(memberID: id, clusterID: cluster.clusterID), isCovered: isCovered))
        }
        // A member whose values are damaged can serve the others meanwhile.
        if survey.loss == nil { return .refuse }
        if !running.isEmpty {
            refusalCount += 1
            return refusalCount < Self.refusalsMax ? .wait("a peer that knows it, and can spare it") : .refuse
        }
        if known != nil, !survey.members.isEmpty {
            if isIndispensable { return .refuse }
            if let logged { return .heal(.init(logged)) }
        } else if listed.count < 2 {
            return .refuse
        }
        return .wait(peers.map(reports.state).joined(separator: "; "))
    }

    /// Whether a majority of the voters runs without `member`, has sound data, and reaches the entry at
    /// `index`. etcd tells only that it runs, but any majority has every committed entry.
    package static func isCovered(
        _ member: MemberID, through index: LogIndex, among members: [ClusterMember], _ reports: PeerReports
    ) -> Bool {
        let voters = members.filter { !$0.isLearner }
        let sound = voters.filter { $0.id != member }.compactMap { reports[$0.peerURLs].running }
            .filter { $0.lists(member) && !$0.isDamaged && ($0.reached != [] || voters.count == 1) }
        return sound.count > voters.count / 2 && sound.contains { $0.durableIndex ?? index >= index }
    }
}

extension ConfigurationState {
    fileprivate func canSpare(_ member: MemberID) -> Bool { voters.count { $0 != member } > voters.count / 2 }
}
