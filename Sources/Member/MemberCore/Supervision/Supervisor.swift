import Logging
import MVCC
import Raft
import Store
import Telemetry

/// Makes every decision that a running member makes by itself. It touches no disk, socket or clock: ticks and
/// the responses of peers come in, requests and actions go out.
///
/// It keeps the table of what each peer has last said, and fills it by one round of probes at a time. A
/// cluster that is whole is not probed. The rules are `MembershipPlan`, `Promotion`, `Housekeeping`,
/// `Reclaiming` and `CorruptionChecks`.
package struct Supervisor {
    /// For each need that is open, the peers that it depends on.
    package private(set) var waits: [Need: String] = [:]

    private let settings: Settings
    private let began: Instant
    private var reports = PeerReports()
    private var round = Round()
    private var promotion: Promotion
    private var housekeeping: Housekeeping
    private var reclaiming: Reclaiming?
    private var checks: CorruptionChecks
    private var vacated: [ClusterMember] = []
    /// The change that is under way.
    private var change: MembershipChange?
    private var lastAsked: Instant?
    /// Since when a leader or a peer is missing.
    private var troubledSince: Instant?

    private struct Round {
        var isUnderWay = false
        var lastBegan: Instant?
        /// Whether it includes all other members.
        var isComplete = false
        var asksVersions = false
    }

    /// The time between two rounds while something is to change, and while something is only reported.
    package static let probeInterval = Duration.milliseconds(500)
    private static let reportInterval = Duration.seconds(10)
    /// A healing that ends sooner is not reported.
    private static let healingTimeMax = Duration.seconds(1)

    package init(_ settings: Settings, logger: Logger, at now: Instant) {
        (self.settings, began) = (settings, now)
        promotion = Promotion(keepUpTime: settings.keepUpTime)
        housekeeping = Housekeeping(settings, at: now)
        reclaiming = settings.reclaimsSpace ? Reclaiming(seed: settings.seed, logger: logger, at: now) : nil
        checks = CorruptionChecks(settings, logger: logger)
    }

    /// The members that hold other data than the cluster, possibly this one.
    package var toReplace: [MemberID: ReplacementReason] { checks.divergence.toReplace }
    /// Whether this member is one of them, and must serve no data.
    package var hasDiverged: Bool { checks.divergence.hasDiverged }

    /// The time until the next tick. It is short while clients wait for the start, and for a compactor with a
    /// short retention.
    package func pause(at now: Instant) -> Duration {
        guard housekeeping.isReady else { return .milliseconds(5) }
        let usual = Duration.milliseconds(250)
        return housekeeping.compactor.next.map { min(usual, max(.milliseconds(20), $0 - now)) } ?? usual
    }

    /// What this member responds to a probe, as far as the supervisor knows it.
    package func report(_ state: MemberState) -> PeerReport.Running {
        var report = PeerReport.Running(clusterID: state.clusterID, members: state.members)
        (report.history, report.forcedRemovals) = (state.history, state.membership.forcedRemovals)
        (report.hasRoom, report.isReclaiming) = (state.space.hasRoom, reclaiming?.isClaimed == true)
        (report.listChecksum, report.departure) = (state.list?.checksum, state.departure)
        report.reached = state.healing == nil ? state.connected : []
        // A learner that is to become a voter is not added beside etcd, nor at a version before 3.4.
        let peers = state.compatibility
        report.replacesMembers = !peers.meetsEtcd && peers.obstacle(to: .init(.learner)) == nil
        return report
    }

    package mutating func handle(
        _ input: Input, _ state: MemberState, at now: Instant, into actions: inout [Action]
    ) {
        vacated.removeAll { old in
            state.members.contains { $0.id != old.id && NamedPeer(old).isAt($0.peerURLs) }
        }
        if !needsVersions(state) {
            // Neither the last result nor responses that are on their way say anything about a later time.
            (housekeeping.versions, round.asksVersions) = (.unasked, false)
        }
        switch input {
        case .tick: tick(state, at: now, into: &actions)
        case .reports(let byURL):
            (round.isUnderWay, reports.byURL) = (false, byURL)
            endRound(state, at: now, into: &actions)
        case .asked: lastAsked = now
        case .called(let cluster, let urls): reports.noteCall(ofCluster: cluster, from: urls, at: now)
        case .changed(let refusal):
            if case .promote = change.take() { return }
            waits[.members] = refusal.map { "the change to be accepted (\($0))" }
        case .requested(let succeeded):
            housekeeping.ended(succeeded: succeeded, at: now)
            // What has failed is tried again at a tick.
            if !succeeded { return }
        case .responded(let question, let response):
            checks.take(response, to: question, state, at: now, into: &actions)
        case .defragmented(let succeeded): reclaiming?.defragmented(succeeded: succeeded, at: now)
        }
        if checks.allowsServing { housekeeping.step(state, at: now, into: &actions) }
    }

    private func needsVersions(_ state: MemberState) -> Bool {
        state.leads && VersionSteering.needsPoll(state.membership)
    }

    private mutating func tick(_ state: MemberState, at now: Instant, into actions: inout [Action]) {
        let isWhole = state.leader != nil && state.unconnected.isEmpty
        troubledSince = isWhole ? nil : troubledSince ?? now
        let isTroubled =
            troubledSince.map { now - $0 >= max(.seconds(3), settings.electionTimeout * 3) } ?? false
        checks.tick(state, at: now, into: &actions)
        reclaiming?.sample(state.space, at: now)
        if let learner = promotion.candidate(state, mayPromote: change == nil, at: now) {
            propose(.promote(learner), into: &actions)
        }
        let plan = MembershipPlan(state, vacated: vacated)
        let isAsked = lastAsked.map { now - $0 < Self.reportInterval / 2 } ?? false
        let isChanging = state.leads && (isAsked || plan.differsFromList)
        if !isChanging { waits[.members] = nil }
        explain(state, isTroubled: isTroubled, at: now)

        // Machines that the list names must hear of this cluster before they bootstrap another one.
        let machines = isChanging && isAsked ? plan.vacant + vacated.map(NamedPeer.init) : plan.missing
        let isUrgent = isChanging || needsVersions(state) || reclaiming?.needsReports(state, at: now) == true
        let isComplete = isUrgent || isTroubled || (isWhole && state.history?.lacksName == true)
        // A leader does not notice it when its own URL leads to its successor.
        let members = isComplete ? state.others : isAsked ? state.leadingPeer.map { [$0] } ?? [] : []
        let interval = isUrgent || isAsked || !machines.isEmpty ? Self.probeInterval : Self.reportInterval
        guard isComplete || !members.isEmpty || !machines.isEmpty, !round.isUnderWay,
            round.lastBegan.map({ now - $0 >= interval }) ?? true
        else { return }
        round = Round(
            isUnderWay: true, lastBegan: now, isComplete: isComplete, asksVersions: needsVersions(state))
        reclaiming?.beginRound(state, at: now)
        let urls = members.flatMap(\.peerURLs) + machines.flatMap(\.urls)
        actions.append(.probe(urls, asksVersions: round.asksVersions))
    }

    private mutating func endRound(_ state: MemberState, at now: Instant, into actions: inout [Action]) {
        if let leader = state.leadingPeer, reports[leader.peerURLs].waiting?.claim?.member == leader.id {
            actions.append(.handOver(to: state.localID))
        }
        guard round.isComplete else { return }
        if round.asksVersions { housekeeping.versions = VersionSteering.Poll(reports, state) }
        if let origin = origin(toAnnounce: state) { housekeeping.origin = origin }
        reclaiming?.endRound(reports, state, at: now, into: &actions)
        if state.leads, change == nil { takeStep(state, into: &actions) }
    }

    private mutating func takeStep(_ state: MemberState, into actions: inout [Action]) {
        switch MembershipPlan(state, vacated: vacated.filter { state.removed.contains($0.id) }).step(reports)
        {
        case .add(let member): propose(.add(member), into: &actions)
        case .remove(let id): propose(.remove(id), into: &actions)
        case .vacate(let member):
            vacated = vacated.filter { $0.id != member.id } + [member]
            propose(.remove(member.id), into: &actions)
        case .handOver(let heir): actions.append(.handOver(to: heir))
        case .wait(let text): waits[.members] = text
        case nil: waits[.members] = nil
        }
    }

    private mutating func propose(_ change: MembershipChange, into actions: inout [Action]) {
        self.change = change
        actions.append(.change(change))
    }

    /// A history gets at most one name, because the leader draws one only when every member has said that it
    /// has none. A member that was absent then, for example as etcd, has the present name announced again.
    private func origin(toAnnounce state: MemberState) -> UInt64? {
        guard state.history?.lacksName == true else { return nil }
        let peers = state.others.map { reports[$0.peerURLs].running }
        guard peers.allSatisfy({ $0?.history?.origin != nil && $0?.clusterID == state.clusterID }),
            state.unconnected.isEmpty
        else { return nil }
        // JSON carries 53 bits exactly.
        let fresh = max(1, settings.seed % (1 << 53))
        return peers.compactMap { $0?.history?.name }.first ?? (state.leads ? fresh : nil)
    }

    private mutating func explain(_ state: MemberState, isTroubled: Bool, at now: Instant) {
        let absent = isTroubled ? state.unconnected.map(NamedPeer.init) : []
        let callers = reports.callers.filter { now - $0.time < Self.reportInterval }
        let strangers =
            reports.strangers(among: absent, to: state.clusterID, state.history)
            + callers.map { $0.peer.described("takes this member for its peer") }.sorted()
        waits[.oneCluster] = strangers.isEmpty ? nil : strangers.joined(separator: "; ")
        let voters = state.others.filter { !$0.isLearner }.map(NamedPeer.init)
        let isProbed = voters.allSatisfy { $0.urls.contains { reports.byURL[$0] != nil } }
        let lacksLeader = isTroubled && state.leader == nil && !voters.isEmpty && isProbed
        waits[.leader] = lacksLeader ? voters.map(reports.state).joined(separator: "; ") : nil
        let isHealing = settings.isHealing && !housekeeping.isReady && now - began >= Self.healingTimeMax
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

extension History {
    /// Data of etcd and of earlier releases has no lineage, and gets none by waiting.
    fileprivate var lacksName: Bool { !isNamed && !lineage.isPending }
}
