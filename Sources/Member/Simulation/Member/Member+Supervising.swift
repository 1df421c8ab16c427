import MemberCore
import Raft
import Replication
import Store

/// Drives the daemon's `Supervisor`, and judges what it does.
extension Member {
    struct Supervision {
        /// Is asked at every tick for the input that ends an action, until it has one.
        typealias Ending = (Member, Running) -> Supervisor.Input?

        var supervisor: Supervisor
        var tickDue = Moment.start
        var underWay: [Ending] = []
        /// The own request that is under way, and whether it has succeeded, once that is known.
        var request: (id: UInt64, succeeded: Bool?)?
        /// The tokens of the ReadIndexes that were reached for a comparison.
        var reached: Set<UInt64> = []
        /// Since when the member waits without saying for whom.
        var unexplainedSince: Moment?
    }

    var name: String { "m\(address)" }
    var url: String { "http://10.0.0.\(address + 1):2380" }

    func makeSupervision(isHealing: Bool, hasKeptState: Bool) -> Supervision {
        var settings = Supervisor.Settings(
            name: name, electionTimeout: .microseconds(cluster.scenario.electionTimeout), seed: chance.next())
        (settings.isHealing, settings.hasKeptState) = (isHealing, hasKeptState)
        settings.waitsForPromotion = isHealing && isAutomatic
        (settings.leaderPriority, settings.stopTimeout) = (cluster.scenario.priority(of: place), .seconds(3))
        // The model has no alarms. So these checks run where they must find nothing.
        if cluster.scenario.isDrill || cluster.administrator == nil && chance.happens(300) {
            settings.comparesAtStart = true
            (settings.comparisonInterval, settings.compactionComparisonInterval) = (.seconds(3), .seconds(2))
        }
        if cluster.scenario.isOld {
            settings.comparisonInterval = .microseconds(Ageing.period)
            settings.compaction = .periodic(.microseconds(Ageing.period))
            settings.revisionSamples = RevisionSamples(in: directory, on: disk)
        }
        return Supervision(supervisor: Supervisor(settings, logger: Member.logger, at: now))
    }

    /// Has to be called at every tick. The member may be down afterwards.
    func supervise(_ running: Running) {
        for ending in exchange(&running.supervision.underWay, with: []) {
            if let input = ending(self, running) {
                supervise(input, running)
            } else {
                running.supervision.underWay.append(ending)
            }
        }
        guard cluster.now >= running.supervision.tickDue else { return }
        supervise(.tick, running)
        let pause = running.supervision.supervisor.pause(at: now)
        running.supervision.tickDue = cluster.now + UInt64(pause / .microseconds(1))
        judge(running)
    }

    func supervise(_ input: Supervisor.Input, _ running: Running) {
        var actions: [Supervisor.Action] = []
        running.supervision.supervisor.handle(input, state(running), at: now, into: &actions)
        for action in actions where self.running === running { perform(action, running) }
    }

    func state(_ running: Running) -> MemberState {
        var state = MemberState(running.store, running.status)
        state.list = cluster.list
        for member in running.membership.members where member.id != id {
            let peer = cluster.member(member.id).flatMap {
                isConnected(to: $0) && $0.id == member.id ? $0 : nil
            }
            if peer != nil { state.connected.insert(member.id) }
            let program = peer.map {
                PeerProgram(isEtcd: $0.etcdVersion != nil, version: $0.etcdVersion ?? .newest)
            }
            state.programs.updateValue(program, forKey: member.id)
        }
        return state
    }

    /// A stream needs both directions of its link.
    var linkedPeers: [Member] {
        cluster.members.filter {
            $0 !== self && isConnected(to: $0) && cluster.network.reaches(from: place, to: $0.place)
        }
    }

    private func isConnected(to peer: Member) -> Bool {
        peer.running != nil && cluster.network.reaches(from: peer.place, to: place) && !refuses(peer)
            && cluster.strangers[peer.url] == nil
    }

    private func perform(_ action: Supervisor.Action, _ running: Running) {
        switch action {
        case .probe(let urls, _, _): running.supervision.underWay.append(round(of: urls))
        case .ask(let question):
            if question.subject == .hash(revision: 0) { cluster.ageing?.noteComparison() }
            running.supervision.underWay.append(response(to: question))
        case .change(let change) where cluster.scenario.isDrill && !allows(change, running):
            supervise(.changed(refusal: "unhealthy cluster"), running)
        case .change(let change): propose(supervised: change, running)
        case .request(.announcement(let announcement)): propose(announcement, running)
        case .request(.compaction(let revision)):
            cluster.ageing?.noteCompaction(at: revision, in: cluster)
            let operation = Operation.compact(revision: revision)
            request(operation, running, entry: operation.entry)
        case .handOver(let heirs): tell(.handOver(.leaving, among: heirs), in: running)
        case .askForLeadership:
            cluster.transfers.noteRequest(by: self, running)
            tell(.transferLeadership(to: id), in: running)
        case .stop: plan(.stop(running.boot, rest: chance.skewed(1_000, 2_000_000)), in: 0)
        case .save(let samples): try? samples.save(in: directory, on: disk)
        case .trustState: running.status.isStateUnproved = false
        case .serve:
            running.isReady = true
            if isHealing { endHealing(running) }
        case .discardState(let reason) where isSuspect:
            cluster.note("member \(place): \(reason)")
            leaveHistory()
        case .discardState, .refuseStart, .arm, .disarm, .defragment, .request:
            cluster.referee.fail("member \(place) is sound, and decides: \(action)")
        }
    }

    private func propose(supervised change: MembershipChange, _ running: Running) {
        let (request, deadline) = (propose(change, running), cluster.now + 2_000_000)
        running.supervision.underWay.append { member, _ in
            let proposal = member.cluster.referee.proposals[request]
            if proposal?.decided != nil { return .changed(refusal: nil) }
            let isOver = proposal?.isDropped == true || member.cluster.now >= deadline
            return isOver ? .changed(refusal: "it was dropped") : nil
        }
    }

    private func propose(_ announcement: Announcement, _ running: Running) {
        if case .attributes(_, _, _, origin: .some) = announcement {
            // A snapshot of etcd has no lineage.
            let mayLackName = isSuspect || cluster.scenario.etcdPermille > 0
            cluster.referee.expect(mayLackName, "member \(place) names a history that has a name")
        }
        request(.announcement, running) {
            announcement.entry(id: $0, by: running.store.auth.ownIdentity, isBare: false)
        }
    }

    /// `entry` returns the data for the id of the request.
    private func request(_ operation: Operation, _ running: Running, entry: (UInt64) -> [UInt8]) {
        let (request, deadline) = (running.ids.draw(), cluster.now + cluster.scenario.callTimeout / 6)
        cluster.referee.proposed(request, operation, call: nil)
        tell(.propose([ProposedEntry(tag: request, data: entry(request))]), in: running)
        running.supervision.request = (request, nil)
        running.supervision.underWay.append { member, running in
            let succeeded =
                running.supervision.request?.succeeded ?? (member.cluster.now >= deadline ? false : nil)
            return succeeded.map { .requested(succeeded: $0) }
        }
    }

    /// No member is taken for diverged. Where the operator's incidents are the only faults, a member that
    /// does not serve says for whom it waits.
    private func judge(_ running: Running) {
        let supervisor = running.supervision.supervisor
        cluster.referee.expect(
            supervisor.toReplace.isEmpty, "member \(place) would replace \(supervisor.toReplace)")
        let isWaiting =
            cluster.administrator != nil && (!running.isReady || running.replica.status.leader == nil)
        let since =
            isWaiting && supervisor.waits.isEmpty ? running.supervision.unexplainedSince ?? cluster.now : nil
        running.supervision.unexplainedSince = since
        guard let since, cluster.now > since + 10_000_000 + 5 * cluster.scenario.electionTimeout else {
            return
        }
        cluster.referee.fail("member \(place) waits, and does not say for whom")
    }

    /// Whether the transport refuses what `sender` sends, because it is of another history. In other runs the
    /// later guards against foreign files are tried, which etcd and earlier releases depend on.
    func refuses(_ sender: Member) -> Bool {
        guard cluster.scenario.isDrill || isLeftOut || sender.isLeftOut,
            let own = running?.membership.history,
            let told = sender.running?.membership.history ?? sender.lastHistory
        else { return false }
        return own.contradicts(told)
    }
}

extension Cluster {
    /// The --members-file of all machines, once the members are started with --initial-cluster-state=auto.
    var list: MemberList? {
        let listed = scenario.liveness == nil ? administrator?.members : members
        guard let listed, members.contains(where: \.isAutomatic) else { return drillList }
        return MemberList(peers: listed.map(\.line), checksum: listed.map(\.name).joined())
    }

    /// A URL leads to the newest machine that has it.
    func process(at url: String) -> Member? { strangers[url] == nil ? members.last { $0.url == url } : nil }
}
