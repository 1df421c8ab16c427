import Raft
import Store
import Time

/// A machine that can be probed: a member, a line of a list, or one that has called.
package struct NamedPeer: Equatable, Sendable {
    package var name: String
    package var urls: [String]

    package init(name: String, urls: [String]) { (self.name, self.urls) = (name, urls) }

    package init(_ member: ClusterMember) {
        self.init(name: member.isStarted ? member.name : "member \(member.id.hex)", urls: member.peerURLs)
    }

    package func isAt(_ others: [String]) -> Bool { urls.contains(where: others.contains) }

    /// The member that has one of its URLs, or else its name.
    package func id(among members: [ClusterMember]) -> MemberID? {
        (members.first { isAt($0.peerURLs) } ?? members.first { $0.name == name })?.id
    }

    /// Names it for an operator. `state` completes "which …".
    package func described(_ state: String, _ reason: String? = nil) -> String {
        "\(name), which \(state) (\(urls.joined(separator: ","))\(reason.map { ": " + $0 } ?? ""))"
    }
}

/// The members as --members-file or --initial-cluster has them.
package struct MemberList: Equatable, Sendable {
    package var peers: [NamedPeer]
    /// Members compare their files by it. Nil for --initial-cluster, which the cluster does not follow.
    package var checksum: String?

    package init(peers: [NamedPeer], checksum: String?) { (self.peers, self.checksum) = (peers, checksum) }
}

/// The table of what each peer has last said. A start, `etcd --check` and a running member judge by it.
///
/// Invariant: it has nothing that a member of another history has said. No rule has to ask for that.
package struct PeerReports: Sendable {
    /// The time between two rounds of probes while something is to change.
    package static let probeInterval = Duration.milliseconds(500)

    /// A running member that has sent a request to this one.
    package struct Caller: Sendable {
        package var clusterID: UInt64
        package var peer: NamedPeer
        package var time: MonotonicTime
    }

    /// The responses of the last round of probes.
    private var byURL: [String: PeerReport] = [:]
    /// The latest ones, the newest last.
    package private(set) var callers: [Caller] = []

    /// Beyond this the caller that was heard first is forgotten.
    private static let callersMax = 16

    package init() {}

    package init(_ responses: [String: PeerReport], for provenance: Provenance?) {
        enter(responses, for: provenance)
    }

    /// For a member that does not run. Without a `survey`, or ids in its WAL, it has no history.
    package init(_ responses: [String: PeerReport], about survey: DirectorySurvey?) {
        self.init(
            responses, for: survey.flatMap { survey in survey.identity.map { Provenance(survey, of: $0) } })
    }

    /// Replaces the last round. `provenance` is that of the member's data, and nil if it has none.
    package mutating func enter(_ responses: [String: PeerReport], for provenance: Provenance?) {
        byURL = responses.mapValues { $0.admitted(by: provenance) }
    }

    /// In the order of their URLs.
    package var all: [PeerReport] { byURL.sorted { $0.key < $1.key }.map(\.value) }

    package var running: [PeerReport.Running] { all.compactMap(\.running) }

    package func hasAsked(_ urls: [String]) -> Bool { urls.contains { byURL[$0] != nil } }

    /// The most telling response at any of the URLs.
    package subscript(_ urls: [String]) -> PeerReport {
        let own = urls.compactMap { byURL[$0] }
        return own.first { $0.running != nil } ?? own.first { !$0.isSilent } ?? own.first
            ?? .silent(reason: "it was not asked")
    }

    package mutating func noteCall(ofCluster id: UInt64, from urls: [String], at now: MonotonicTime) {
        let peer = NamedPeer(name: "a member of cluster \(String(id, radix: 16))", urls: urls)
        callers.removeAll { $0.peer.urls == urls }
        callers = callers.suffix(Self.callersMax - 1) + [Caller(clusterID: id, peer: peer, time: now)]
    }

    /// Says what a peer does, for a member that waits for it.
    package func state(of peer: NamedPeer) -> String {
        switch self[peer.urls] {
        case .silent(let reason): peer.described("does not answer", reason)
        case .waiting(let waiting): peer.described("waits", waiting.awaited.map { "for " + $0 })
        case .running: peer.described("has data but no leader")
        case .foreign(let difference): peer.described(difference.text)
        }
    }

    /// Describes those of `peers` that serve another cluster, or another history of this one.
    package func strangers(among peers: [NamedPeer]) -> [String] {
        peers.filter { if case .foreign = self[$0.urls] { true } else { false } }.map(state)
    }

    /// What a member waits for that does not know which of several clusters is its own. Nil if all of `peers`
    /// fit `candidate`.
    func discord(among peers: [NamedPeer], with candidate: Provenance) -> String? {
        let running = peers.filter { self[$0.urls].running != nil }
        let strangers = PeerReports(byURL, for: candidate).strangers(among: running)
        if strangers.isEmpty { return nil }
        return "its peers to be of one cluster, unlike " + strangers.joined(separator: "; ")
    }
}
