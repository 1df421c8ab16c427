import Journal
import Raft
import Recovery
import Replication
import RunningMember
import Store
import Supervision

/// Gives the daemon's `SupervisorDriver` late and lost probes, and judges what it does.
final class SimulatedSupervision: SupervisorHost {
    private(set) lazy var driver = SupervisorDriver(settings, links, host: self, proof: member.recovery.proof)
    /// The tokens of the ReadIndexes that were reached for a comparison.
    var reached: Set<UInt64> = []
    private unowned let member: Member
    private let links: MemberLinks
    private var tickDue = Moment.start
    /// Each is called at every tick, until it has ended its action and returns true.
    private var underWay: [() -> Bool] = []
    /// Since when the member waits without saying for whom.
    private var unexplainedSince: Moment?
    /// Set when the state has turned out not to be that of the cluster.
    private var damage: HealingThread.Damage?

    init(_ member: Member, _ links: MemberLinks) { (self.member, self.links) = (member, links) }

    private var cluster: Cluster { member.cluster }

    private var settings: Supervisor.Settings {
        let scenario = cluster.scenario
        var settings = Supervisor.Settings(
            name: member.name, electionTimeout: .microseconds(scenario.electionTimeout),
            seed: member.chance.next())
        settings.waitsForPromotion = member.isAutomatic
        (settings.leaderPriority, settings.stopTimeout) = (scenario.priority(of: member.place), .seconds(3))
        // The model has no alarms. So these checks run where they must find nothing.
        if scenario.isDrill || cluster.administrator == nil && member.chance.happens(300) {
            settings.comparesAtStart = true
            (settings.comparisonInterval, settings.compactionComparisonInterval) = (.seconds(3), .seconds(2))
        }
        if scenario.isOld {
            settings.comparisonInterval = .microseconds(Ageing.period)
            settings.compaction = .periodic(.microseconds(Ageing.period))
            settings.revisionSamples = RevisionSamples(in: member.directory, on: member.disk)
        }
        return settings
    }

    /// Has to be called at every tick. The member may be down afterwards.
    func tick(_ running: Running) {
        for ends in exchange(&underWay, with: []) where !ends() { underWay.append(ends) }
        if cluster.now >= tickDue, damage == nil {
            tickDue = cluster.now + driver.tick().delay
            judge(running)
        }
        if let damage { member.heal(damage) }
    }

    func complete(_ state: inout MemberState) {
        state.list = cluster.list
        state.timeOfDay = (Int64(member.clock(at: cluster.now)) + member.timeError) / 1_000_000
        for other in links.store.membership.members where other.id != member.id {
            let peer = cluster.member(other.id).flatMap {
                member.isConnected(to: $0) && $0.id == other.id ? $0 : nil
            }
            if peer != nil { state.connected.insert(other.id) }
            let program = peer.map {
                PeerProgram(isEtcd: $0.etcdVersion != nil, version: $0.etcdVersion ?? .newest)
            }
            state.programs.updateValue(program, forKey: other.id)
        }
    }

    func drawID(for action: Supervisor.Action) -> UInt64 {
        guard let running = member.running else { fatalError("A member that is down decides: \(action)") }
        let id = running.ids.draw()
        switch action {
        case .request(.announcement(let announcement)):
            if case .attributes(_, _, _, origin: .some) = announcement {
                // A snapshot of etcd has no lineage.
                let mayLackName = member.isSuspect || cluster.scenario.etcdPermille > 0
                cluster.referee.expect(mayLackName, "member \(member.place) names a history that has a name")
            }
            cluster.referee.proposed(id, .announcement, call: nil)
        case .request(.compaction(let revision)):
            cluster.ageing?.noteCompaction(at: revision, in: cluster)
            cluster.referee.proposed(id, .compact(revision: revision), call: nil)
        case .askForLeadership: cluster.transfers.noteRequest(by: member, running)
        case .stop: member.plan(.stop(running.boot, rest: member.chance.skewed(1_000, 2_000_000)), in: 0)
        case .discardState where member.isSuspect: break
        case .discardState, .refuseStart, .arm, .disarm, .defragment, .request:
            cluster.referee.fail("member \(member.place) is sound, and decides: \(action)")
        default: break
        }
        return id
    }

    func probe(
        _ urls: [String], asksVersions: Bool, confirmsLeader: Bool,
        done: @escaping ([String: PeerReport]) -> Void
    ) {
        var responses: [String: PeerReport] = [:]
        underWay.append { [unowned member] in
            for url in urls where responses[url] == nil && member.chance.happens(600) {
                responses[url] = member.probe(url)
            }
            guard urls.allSatisfy({ responses[$0] != nil }) else { return false }
            done(responses)
            return true
        }
    }

    func ask(_ question: Question, done: @escaping (Question.Response?) -> Void) {
        if question.subject == .hash(revision: 0) { cluster.ageing?.noteComparison() }
        underWay.append(member.ask(question, done: done))
    }

    func propose(_ change: MembershipChange, id: UInt64, done: @escaping (String?) -> Void) {
        guard let running = member.running, !cluster.scenario.isDrill || member.allows(change, running) else {
            return done("unhealthy cluster")
        }
        let (request, deadline) = (member.propose(change, running), cluster.now + 2_000_000)
        underWay.append { [unowned cluster] in
            let proposal = cluster.referee.proposals[request]
            guard proposal?.decided != nil || proposal?.isDropped == true || cluster.now >= deadline else {
                return false
            }
            done(proposal?.decided == nil ? "it was dropped" : nil)
            return true
        }
    }

    func save(_ samples: RevisionSamples) { try? samples.save(in: member.directory, on: member.disk) }
    func refuseStart(_ text: String) {}

    func serve() {
        guard let running = member.running else { return }
        running.isReady = true
        member.endRecovery(running)
    }

    func discardState(reason: String) {
        cluster.note("member \(member.place): \(reason)")
        damage = .state(reason: reason)
    }

    /// No member is taken for diverged. Where the operator's incidents are the only faults, a member that
    /// does not serve says for whom it waits.
    private func judge(_ running: Running) {
        let supervisor = driver.supervisor
        cluster.referee.expect(
            supervisor.toReplace.isEmpty, "member \(member.place) would replace \(supervisor.toReplace)")
        let isWaiting =
            cluster.administrator != nil && (!running.isReady || running.replica.status.leader == nil)
        unexplainedSince = isWaiting && supervisor.waits.isEmpty ? unexplainedSince ?? cluster.now : nil
        guard let since = unexplainedSince else { return }
        cluster.referee.expect(
            cluster.now <= since + 10_000_000 + 5 * cluster.scenario.electionTimeout,
            "member \(member.place) waits, and does not say for whom")
    }
}
