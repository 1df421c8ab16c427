import MemberCore
import Raft
import Replication
import Store

/// Drives the daemon's `Supervisor` once the members follow a list. Its probes are late, and some are lost.
extension Member {
    struct Supervision {
        var supervisor: Supervisor
        /// The round of probes that is under way: the URLs that have not responded yet, and the responses.
        var round: (open: [String], responses: [String: PeerReport])?
        /// The change that is under way, and the time at which it is no longer waited for.
        var change: (request: UInt64, deadline: Moment)?
    }

    var name: String { "m\(address)" }
    var url: String { "http://10.0.0.\(address + 1):2380" }

    /// Has to be called at every tick.
    func supervise(_ running: Running) {
        guard cluster.list != nil else { return }
        if let (request, deadline) = running.supervision.change {
            let proposal = cluster.referee.proposals[request]
            if proposal?.decided != nil || proposal?.isDropped == true || cluster.now >= deadline {
                running.supervision.change = nil
                supervise(.changed(refusal: proposal?.decided == nil ? "it was dropped" : nil), running)
            }
        }
        if var round = running.supervision.round.take() {
            for url in round.open where chance.happens(600) { round.responses[url] = probe(url) }
            round.open.removeAll { round.responses[$0] != nil }
            if round.open.isEmpty {
                supervise(.reports(round.responses), running)
            } else {
                running.supervision.round = round
            }
        }
        supervise(.tick, running)
    }

    func supervise(_ input: Supervisor.Input, _ running: Running) {
        var state = Supervisor.MemberState(running.membership, leader: running.replica.status.leader)
        (state.list, state.progress) = (cluster.list, running.status.progress)
        let peers = cluster.members.filter {
            $0.running != nil && cluster.network.reaches(from: $0.place, to: place)
        }
        state.connected = Set(peers.filter { !refuses($0) }.map(\.id))
        var actions: [Supervisor.Action] = []
        running.supervision.supervisor.handle(input, state, at: now, into: &actions)
        for action in actions {
            switch action {
            case .probe(let urls): running.supervision.round = (urls, [:])
            case .change(let change):
                running.supervision.change = (propose(change, running), cluster.now + 2_000_000)
            case .handOver(let heir): tell(.transferLeadership(to: heir), in: running)
            case .announce:
                cluster.referee.expect(isLeftOut, "member \(place) names a history that has a name")
            }
        }
    }

    /// The response that this member gets at a URL now.
    func probe(_ url: String) -> PeerReport {
        guard let peer = cluster.process(at: url), cluster.network.reaches(from: place, to: peer.place),
            !chance.happens(30)
        else { return .silent(reason: "i/o timeout") }
        if running != nil {
            peer.waiting?.start.reports.noteCall(ofCluster: cluster.id, from: [self.url], at: peer.now)
        }
        return peer.waiting?.start.report.map(PeerReport.waiting) ?? peer.report
    }

    private var report: PeerReport {
        guard let running else { return .silent(reason: "connection refused") }
        let (membership, leader) = (running.membership, running.replica.status.leader)
        var report = PeerReport.Running(clusterID: cluster.id, members: membership.members)
        let voters = report.members.filter { !$0.isLearner }.map(\.id)
        let following = cluster.members.count {
            voters.contains($0.id) && !$0.isHealing && $0.running?.replica.status.leader == leader
        }
        // A ReadIndex is reached when all that the leader has committed is applied.
        let committed = leader.flatMap { cluster.member($0)?.running }.flatMap {
            $0.leads ? $0.replica.status.committed : nil
        }
        report.isConfirmed = following > voters.count / 2 && committed.map { $0 <= running.published } == true
        (report.proof, report.history) = (recovery.proof, isHealing ? nil : membership.history)
        (report.forcedRemovals, report.replacesMembers) = (membership.forcedRemovals, true)
        report.listChecksum = cluster.list?.checksum
        return .running(report)
    }

    /// Whether the transport refuses what `sender` sends, because it is of another history. In other runs the
    /// later guards against foreign files are tried, which etcd and earlier releases depend on.
    func refuses(_ sender: Member) -> Bool {
        guard isLeftOut || sender.isLeftOut, let own = running?.membership.history,
            let told = sender.running?.membership.history ?? sender.lastHistory
        else { return false }
        return own.contradicts(told)
    }
}

extension Cluster {
    /// The --members-file of all machines, once the members are started with --initial-cluster-state=auto.
    var list: MemberList? {
        guard let listed = administrator?.members, members.contains(where: \.isAutomatic) else { return nil }
        return MemberList(
            peers: listed.map { NamedPeer(name: $0.name, urls: [$0.url]) },
            checksum: listed.map(\.name).joined())
    }

    /// A URL leads to the newest machine that has it.
    func process(at url: String) -> Member? { members.last { $0.url == url } }
}
