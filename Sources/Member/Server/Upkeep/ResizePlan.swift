import DaemonConfiguration
import MemberCore
import Raft
import Store

/// Chooses the next change that brings the members closer to the list in --members-file.
struct ResizePlan {
    enum Step: Equatable {
        case add(peerURLs: [String])
        case remove(MemberID)
        /// The leader is not listed, and leaves its removal to one that is.
        case handOver(to: MemberID)
        case wait(String)
    }

    private let members: [ClusterMember]
    private let leader: MemberID
    private let checksum: String
    private let missing: [InitialCluster.Member]
    private let surplus: [ClusterMember]

    /// Nil if there is nothing to do. A member counts as listed if its name or one of its URLs is, so that a
    /// change of either removes nobody.
    init?(_ listed: InitialCluster, members: [ClusterMember], leader: MemberID) {
        func matches(_ line: InitialCluster.Member, _ member: ClusterMember) -> Bool {
            line.name == member.name || line.urls.contains(where: member.peerURLs.contains)
        }
        missing = listed.members.filter { line in !members.contains { matches(line, $0) } }
        surplus = members.filter { member in !listed.members.contains { matches($0, member) } }
        if missing.isEmpty, surplus.isEmpty { return nil }
        (self.members, self.leader, checksum) = (members, leader, listed.checksum)
    }

    private var others: [ClusterMember] { members.filter { $0.id != leader } }

    /// The URLs whose reports `step` needs.
    var urls: [String] { others.flatMap(\.peerURLs) + missing.flatMap(\.urls) }

    func step(_ reports: [String: PeerReport]) -> Step {
        let report = { (urls: [String]) in PeerReport.best(of: urls, in: reports) }
        let running = others.filter { report($0.peerURLs).view != nil }
        // The file reaches the members at different times, and the next leader must not undo a change.
        // A pod that is stopping gets no new file, and its member hands the leadership on.
        let staying = running.filter { report($0.peerURLs).departure == .staying }
        if let other = staying.first(where: { report($0.peerURLs).listChecksum != checksum }) {
            return .wait("member \(other.isStarted ? other.name : other.id.hex) to have the same list")
        }
        let voters = running.filter { !$0.isLearner }
        guard voters.count + 1 > members.count(where: { !$0.isLearner }) / 2 else {
            return .wait("a majority to answer")
        }
        // These go first, because a new member needs an answer of every voter.
        if let gone = surplus.first(where: { $0.id != leader && !running.contains($0) }) {
            return .remove(gone.id)
        }
        for line in missing {
            guard case .waiting(let vacancy) = report(line.urls).answer, vacancy.name == line.name else {
                continue
            }
            return .add(peerURLs: line.urls)
        }
        if let line = missing.first { return .wait("\(line.name) to start without data") }
        if members.contains(where: { $0.becomesVoter && !surplus.contains($0) }) {
            return .wait("the new members to become voters")
        }
        guard surplus.contains(where: { $0.id == leader }) else { return .remove(surplus[0].id) }
        return voters.first { !surplus.contains($0) }.map { .handOver(to: $0.id) } ?? .wait("a listed voter")
    }
}

extension InitialCluster.Member {
    fileprivate var urls: [String] { peerURLs.map(\.description) }
}
