import Raft
import Recovery
import Store

/// Judges by the reports of the other voters whether they have a quorum without this member.
package struct DeparturePlan {
    package enum Verdict: Equatable {
        case spare
        /// `isHopeful` is false if no member stays, or if the cluster is too small to spare one.
        case needed(awaited: String, isHopeful: Bool)
    }

    private let local: ClusterMember
    private let others: [ClusterMember]

    /// Nil for a learner, and for the only voter.
    package init?(members: [ClusterMember], localID: MemberID) {
        let voters = members.filter { !$0.isLearner }
        guard voters.count > 1, let local = voters.first(where: { $0.id == localID }) else { return nil }
        self.local = local
        others = voters.filter { $0.id != localID }
    }

    private var quorum: Int { (others.count + 1) / 2 + 1 }

    /// The voters that work and are not stopping.
    func heirs(_ reports: PeerReports) -> [MemberID] {
        working(reports).filter { $0.report.departure == .staying }.map(\.member.id)
    }

    package func verdict(_ reports: PeerReports) -> Verdict {
        // The lowest name goes first. A StatefulSet that shrinks keeps that pod, which has to return with the
        // new list before the others can be removed.
        let remaining = working(reports).filter { member, report in
            report.departure == .staying || report.departure == .waiting && member.name > local.name
        }
        // A member that has a new address is not reached until the caches of the DNS have expired.
        let connected = remaining.filter { member, report in
            let reached = remaining.map(\.member.id).filter { report.reached?.contains($0) ?? true }
            return Set(reached + [member.id]).count >= quorum
        }
        if connected.count >= quorum { return .spare }
        let isHopeful = others.count >= quorum && !heirs(reports).isEmpty
        let absent = others.filter { other in !remaining.contains { $0.member.id == other.id } }
        let awaited =
            if others.count < quorum {
                "its removal, as one of two voters"
            } else if remaining.count < quorum {
                absent.map { state(of: NamedPeer($0), reports) }.sorted().joined(separator: "; ")
            } else {
                "the others to reach each other"
            }
        return .needed(awaited: awaited, isHopeful: isHopeful)
    }

    /// Whether no voter stays, and the one with the lowest name is another that will take the quorum with it.
    func yieldsToLowestName(_ reports: PeerReports) -> Bool {
        let lowest = ([local] + others).min { $0.name < $1.name }
        let peers = working(reports).map(\.member)
        return heirs(reports).isEmpty && peers.count < quorum && peers.contains { $0.id == lowest?.id }
    }

    private func state(of peer: NamedPeer, _ reports: PeerReports) -> String {
        guard let report = reports[peer.urls].running else { return reports.state(of: peer) }
        if report.departure != .staying { return peer.described("is stopping") }
        return report.reached == []
            ? peer.described("heals, or reaches nobody, or its disk stalls") : reports.state(of: peer)
    }

    private func working(_ reports: PeerReports) -> [(member: ClusterMember, report: PeerReport.Running)] {
        others.compactMap { member in reports[member.peerURLs].running.map { (member: member, report: $0) } }
            .filter { $0.report.isConfirmed && $0.report.reached != [] }
    }
}
