import DaemonConfiguration
import Journal
import Raft
import Recovery
import Store
import TLS

// Probes the peers as a start and a running member do, and judges their reports by the same rules.
extension StartCheck {
    mutating func checkReports(_ survey: DirectorySurvey, _ identity: TLSIdentity?) {
        let (name, list) = (configuration.member.name, MemberList(configuration))
        guard let stored = survey.identity else { return checkEmptyStart(list, identity) }
        let members = survey.members.filter { $0.id != stored.memberID }.map(NamedPeer.init)
        let listed = list.peers.filter { line in
            line.name != name && !members.contains { $0.urls == line.urls }
        }
        let urls = (members + listed).flatMap(\.urls)
        let responses = PeerReport.ask(urls, .plain, security: identity, within: patience)
        let own = configuration.cluster.advertisePeerURLs.map(\.description)
        // --initial-cluster may be out of date, so a machine in it counts only if it expects this member.
        let expecting = listed.filter { line in
            line.urls.flatMap { responses[$0]?.running?.members ?? [] }.flatMap(\.peerURLs).contains(
                where: own.contains)
        }
        let reports = PeerReports(responses, about: survey)
        for stranger in reports.strangers(among: members + expecting) {
            peers.add(
                .problem,
                "the data directory is not of the cluster of \(stranger). See \"Two clusters\" in "
                    + "docs/operating/troubleshooting.md")
        }
    }

    private mutating func checkEmptyStart(_ list: MemberList, _ identity: TLSIdentity?) {
        guard configuration.cluster.initialState == .auto,
            let own = try? booter(identity).bootstrap(configuration).local
        else { return }
        var start = EmptyStart(ticket: .random(in: .min ... .max))
        let reports = PeerReport.ask(
            start.urls(as: own, in: list), .confirmation, security: identity, within: patience)
        // Members that do not answer are named with the other findings about the peers.
        guard reports.values.contains(where: { $0.running != nil }),
            case .wait(let awaited) = start.decide(reports, as: own, in: list, origin: nil, after: .zero)
        else { return }
        peers.add(.warning, "a start waits for \(awaited)")
    }
}
