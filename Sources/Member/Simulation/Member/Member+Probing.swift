import MVCC
import Raft
import Recovery
import Replication
import Store
import Supervision

/// Carries the probes and questions of a member. They are late, some are lost, and a stranger may respond.
extension Member {
    /// The member as a list has it.
    var line: NamedPeer { NamedPeer(name: name, urls: [url]) }

    /// The response that this member gets at a URL now.
    func probe(_ url: String) -> PeerReport {
        if let stranger = cluster.strangers[url] { return .running(stranger) }
        guard let peer = reach(url) else { return .silent(reason: "i/o timeout") }
        if running != nil {
            peer.waiting?.start.reports.noteCall(ofCluster: cluster.id, from: [self.url], at: peer.now)
        }
        return peer.waiting?.start.report.map(PeerReport.waiting) ?? peer.report
    }

    /// The probes of a start that does not wait. None is lost, which would be like a peer that is down.
    func probeOnce(_ urls: [String], as asker: MemberID) -> [String: PeerReport] {
        urls.reduce(into: [:]) { responses, url in
            let peer = cluster.process(at: url)
            var report = cluster.strangers[url] ?? peer?.report.running
            report?.hasRemovedAsker = peer?.running?.membership.isRemoved(asker) == true
            responses[url] = report.map(PeerReport.running)
        }
    }

    private func reach(_ url: String) -> Member? {
        guard let peer = cluster.process(at: url), cluster.network.reaches(from: place, to: peer.place),
            cluster.now >= peer.pausedUntil, !chance.happens(30)
        else { return nil }
        return peer
    }

    private var report: PeerReport {
        guard let running else { return .silent(reason: "connection refused") }
        var report = running.supervision.driver.report(for: .plain)
        let (voters, leader) = (
            report.members.filter { !$0.isLearner }.map(\.id), running.replica.status.leader
        )
        let following = cluster.members.count {
            voters.contains($0.id) && $0.running?.replica.status.healing == nil
                && $0.running?.replica.status.leader == leader
        }
        // A ReadIndex is reached when all that the leader has committed is applied.
        let committed = leader.flatMap { cluster.member($0)?.running }.flatMap {
            $0.leads ? $0.replica.status.committed : nil
        }
        report.isConfirmed = following > voters.count / 2 && committed.map { $0 <= running.published } == true

        // Where any member may be etcd 3.5 at its next start, the version of the cluster stays undecided.
        if cluster.scenario.etcdPermille == 0 { report.version = running.membership.servedVersion }
        return .running(report)
    }

    /// Returns what has to be called at every tick, until it has called `done` and returns true.
    func ask(_ question: Question, done: @escaping (Question.Response?) -> Void) -> () -> Bool {
        let deadline = cluster.now + 2 * cluster.scenario.electionTimeout
        // The ReadIndex that the asked member waits for.
        var read: (boot: BootID, token: UInt64)?
        func end(_ response: Question.Response?) -> Bool {
            done(response)
            return true
        }
        return { [unowned self] in
            if let (boot, token) = read {
                let asked = cluster.members[boot.member].lives(boot)
                if asked?.supervision.reached.remove(token) != nil { return end(.caughtUp) }
                return cluster.now >= deadline && end(nil)
            }
            guard chance.happens(800) else { return false }
            let asked = question.peer.map { $0.peerURLs.first.flatMap(reach) } ?? self
            guard let asked, let running = asked.running else { return end(nil) }
            guard question.subject == .readIndex else {
                return end(asked.response(to: question.subject, running))
            }
            let token = running.ids.draw()
            read = (running.boot, token)
            asked.tell(.readIndex(token: token), in: running)
            return false
        }
    }

    private func response(to subject: Question.Subject, _ running: Running) -> Question.Response? {
        switch subject {
        case .hash(let revision):
            cluster.count(.membersAreCompared)
            guard let found = try? running.keyspace.hashKV(revision: revision) else { return .refusal }
            var hash = KeysHash(
                hash: found.hash, compactRevision: found.compactRevision, hashRevision: found.hashRevision)
            hash.isKeyless = running.keyspace.memory.liveKeys == 0
            return .hash(hash)
        case .status: return .status(revision: running.keyspace.currentRevision, isCurrent: false)
        case .authRevision: return .authRevision(running.store.auth.revision)
        case .report: return .report(report)
        case .readIndex: return nil
        }
    }
}
