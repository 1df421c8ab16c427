import Invariants
import Logging
import MVCC
import Raft
import Recovery
import Replication
import Store
import Telemetry
import Time

/// Makes every decision that a running member makes by itself. It touches no disk, socket or clock: ticks and
/// the responses of peers come in, requests and actions go out.
///
/// It fills the table of what each peer has last said, and gives it to the rules: `Reconfiguration`,
/// `Housekeeping`, `Reclaiming`, `CorruptionChecks`, `LeaderPreference`, `Departure` and `Diagnosis`.
///
/// Invariants:
/// 1. No rule sees what a member of another history has said.
/// 2. At most one round of probes, one change of the members and one own request are under way.
/// 3. A rule that counts the members judges only a round that has included all of them.
/// 4. A cluster that is whole is not probed, unless a rule has something to decide.
package struct Supervisor {
    private let settings: Settings
    private let logger: Logger
    private var reports = PeerReports()
    /// Nil between two rounds.
    private var round: Round?
    private var lastRoundBegan: MonotonicTime?
    private var reconfiguration: Reconfiguration
    private var housekeeping: Housekeeping
    private var reclaiming: Reclaiming?
    private var checks: CorruptionChecks
    private var preference: LeaderPreference
    /// Nil until a stop is requested.
    private var departure: Departure?
    private var diagnosis: Diagnosis
    private var bootstrap: MistakenBootstrap

    private struct Round {
        let purpose: Purpose
        var asksVersions: Bool
    }

    /// Why a round is made. The first that applies counts, and serves the later ones too.
    private enum Purpose {
        /// The member wants to stop, so all have to confirm their leader.
        case departure
        /// A rule cannot go on without the reports of all members.
        case decision
        /// A peer, a leader or the name of the history is missing. All are asked, but nobody is in a hurry.
        case diagnosis
        /// A member without data has called. It may be at the URL of the leader, which cannot notice that.
        case successorOfLeader
        /// Only machines that are no members have to be called.
        case invitation

        var includesAllMembers: Bool { self != .successorOfLeader && self != .invitation }
    }

    package init(_ settings: Settings, logger: Logger, at now: MonotonicTime) {
        (self.settings, self.logger) = (settings, logger)
        reconfiguration = Reconfiguration(keepUpTime: settings.keepUpTime)
        housekeeping = Housekeeping(settings, at: now)
        reclaiming = settings.reclaimsSpace ? Reclaiming(seed: settings.seed, logger: logger, at: now) : nil
        checks = CorruptionChecks(settings, logger: logger)
        preference = LeaderPreference(settings, logger: logger, at: now)
        diagnosis = Diagnosis(settings, at: now)
        bootstrap = MistakenBootstrap(settings, at: now)
    }

    /// For each need that is open, the peers that it depends on.
    package var waits: [Need: String] {
        var waits = diagnosis.waits
        waits[.members] = reconfiguration.awaited
        waits[.quorum] = departure?.awaited
        if isMistakenBootstrap {
            waits[.oneCluster] = MistakenBootstrap.text + (waits[.oneCluster].map { ": " + $0 } ?? "")
        }
        return waits
    }

    /// What an operator can do about those `waits` that may not end by themselves.
    package var advice: [Need: Advice] {
        let all: [Need: Advice?] = [
            .leader: .regainMajority, .members: reconfiguration.advice,
            .oneCluster: isMistakenBootstrap ? .giveUpBootstrap : .keepOneCluster,
        ]
        return all.compactMapValues(\.self).filter { waits[$0.key] != nil }
    }

    /// What the last probe has found at each member that has not been connected for a while.
    package var absentPeers: [MemberID: PeerReport] { diagnosis.absentPeers }
    /// The members that hold other data than the cluster, possibly this one.
    package var toReplace: [MemberID: ReplacementReason] { checks.divergence.toReplace }
    /// Whether this member is one of them, and must serve no data.
    package var hasDiverged: Bool { checks.divergence.hasDiverged }
    /// Whether this member has bootstrapped in the place of another cluster's member, and must serve nobody.
    package var isMistakenBootstrap: Bool { bootstrap.isFound }

    /// The time until the next tick. It is short while clients wait for the start, and for a compactor with a
    /// short retention.
    package func pause(at now: MonotonicTime) -> Duration {
        guard housekeeping.isReady else { return .milliseconds(5) }
        let usual = Duration.milliseconds(250)
        return housekeeping.compactor.next.map { min(usual, max(.milliseconds(20), $0 - now)) } ?? usual
    }

    /// What this member responds to a probe, as far as the supervisor knows it.
    package func report(_ state: MemberState, at now: MonotonicTime) -> PeerReport.Running {
        var report = PeerReport.Running(clusterID: state.clusterID, members: state.members)
        (report.history, report.forcedRemovals) = (state.history, state.membership.forcedRemovals)
        (report.hasRoom, report.isReclaiming) = (state.space.hasRoom, reclaiming?.isClaimed == true)
        (report.listChecksum, report.departure) = (state.list?.checksum, departure?.announcement ?? .staying)
        report.reached = state.healing == nil && state.health.countsForQuorum ? state.connected : []
        (report.isDamaged, report.durableIndex) = (state.isDamaged, state.durableIndex)
        report.replacesMembers = state.obstacleToSuccessors == nil
        report.leaderPriority = preference.toldPriority(state)
        report.pinsLeader = preference.pinsLeader(state, at: now)
        report.onProbation = preference.probations.members
        return report
    }

    package mutating func handle(
        _ input: Input, _ state: MemberState, at now: MonotonicTime, into actions: inout [Action]
    ) {
        if !needsVersions(state) {
            // Neither the last result nor responses that are on their way say anything about a later time.
            housekeeping.versions = .unasked
            round?.asksVersions = false
        }
        switch input {
        case .tick: tick(state, at: now, into: &actions)
        case .reports(let responses):
            bootstrap.judge(responses, state, at: now)
            reports.enter(responses, for: state.provenance)
            endRound(state, at: now, into: &actions)
        case .asked: reconfiguration.asked(at: now)
        case .called(let call): take(call, state, at: now)
        case .changed(let refusal): reconfiguration.changed(refusal: refusal)
        case .requested(let succeeded):
            housekeeping.ended(succeeded: succeeded, at: now)
            // What has failed is tried again at a tick.
            if !succeeded { return }
        case .responded(let question, let response) where question.trigger == nil: preference.take(response)
        case .responded(let question, .report(let report)):
            let admitted = report.admitted(by: state.provenance)
            checks.take(.report(admitted), to: question, state, at: now, into: &actions)
        case .responded(let question, let response):
            checks.take(response, to: question, state, at: now, into: &actions)
        case .defragmented(let succeeded): reclaiming?.defragmented(succeeded: succeeded, at: now)
        }
        guard checks.allowsServing else { return }
        let mayBeReady = housekeeping.isPublished && bootstrap.allowsServing(state, at: now)
        housekeeping.step(state, mayBeReady: mayBeReady, at: now, into: &actions)
    }

    private mutating func take(_ call: Call, _ state: MemberState, at now: MonotonicTime) {
        bootstrap.take(call, state, at: now)
        // `Diagnosis` finds the other histories of this cluster by its own probes.
        guard call.clusterID != state.clusterID else { return }
        reports.noteCall(ofCluster: call.clusterID, from: call.urls, at: now)
    }

    private func needsVersions(_ state: MemberState) -> Bool {
        state.leads && VersionSteering.needsPoll(state.membership)
    }

    private mutating func tick(_ state: MemberState, at now: MonotonicTime, into actions: inout [Action]) {
        if state.isStopRequested, departure == nil {
            departure = Departure(settings, logger: logger, at: now)
        }
        departure?.tick(state, at: now, into: &actions)
        checks.tick(state, at: now, into: &actions)
        reclaiming?.sample(state.space, at: now)
        reconfiguration.tick(state, at: now, into: &actions)
        let isServing =
            housekeeping.isReady && !hasDiverged && departure == nil && state.health.countsForQuorum
        preference.tick(state, isServing: isServing, at: now, into: &actions)
        diagnosis.tick(reports, state, isReady: housekeeping.isReady, at: now)
        if round == nil { beginRoundIfDue(state, at: now, into: &actions) }
    }

    private func purpose(_ state: MemberState, at now: MonotonicTime) -> Purpose {
        if departure?.needsReports == true { return .departure }
        if reconfiguration.needsReports(state, at: now) || needsVersions(state) { return .decision }
        if reclaiming?.needsReports(state, at: now) == true || preference.needsReports { return .decision }
        if diagnosis.isTroubled || (state.isWhole && state.history?.lacksName == true) { return .diagnosis }
        return reconfiguration.isAsked(at: now) ? .successorOfLeader : .invitation
    }

    private mutating func beginRoundIfDue(
        _ state: MemberState, at now: MonotonicTime, into actions: inout [Action]
    ) {
        let purpose = purpose(state, at: now)
        let machines = reconfiguration.machines(state, at: now)
        // Until it has applied its WAL, a member with keys looks like a new one.
        let strangers = housekeeping.isPublished ? bootstrap.urls : []
        let members: [ClusterMember] =
            switch purpose {
            case .departure, .decision, .diagnosis: state.others
            case .successorOfLeader: state.leadingPeer.map { [$0] } ?? []
            case .invitation: []
            }
        let urls = members.flatMap(\.peerURLs) + machines.flatMap(\.urls) + strangers
        // The rules of a member that is alone judge a round without probes.
        guard purpose.includesAllMembers || !urls.isEmpty else { return }
        let isNewcomerWaiting = reconfiguration.isAsked(at: now) || !machines.isEmpty || !strangers.isEmpty
        let interval =
            purpose == .diagnosis && !isNewcomerWaiting ? Diagnosis.interval : PeerReports.probeInterval
        if let lastRoundBegan, now - lastRoundBegan < interval { return }
        (round, lastRoundBegan) = (Round(purpose: purpose, asksVersions: needsVersions(state)), now)
        reclaiming?.beginRound(state, at: now)
        actions.append(
            .probe(urls, asksVersions: needsVersions(state), confirmsLeader: purpose == .departure))
    }

    private mutating func endRound(_ state: MemberState, at now: MonotonicTime, into actions: inout [Action])
    {
        invariant(round != nil, "Reports have come although no round of probes was under way.")
        if let leader = state.leadingPeer, reports[leader.peerURLs].succeeds(leader) {
            actions.append(.askForLeadership)
        }
        guard let round = round.take(), round.purpose.includesAllMembers else { return }
        if round.asksVersions { housekeeping.versions = VersionSteering.Poll(reports, state) }
        if let origin = origin(toAnnounce: state) { housekeeping.origin = origin }
        reclaiming?.endRound(reports, state, at: now, into: &actions)
        reconfiguration.endRound(reports, state, into: &actions)
        preference.endRound(reports, state, at: now, into: &actions)
        if round.purpose == .departure { departure?.endRound(reports, state, at: now, into: &actions) }
    }

    /// A history gets at most one name, because the leader draws one only when every member has said that it
    /// has none. A member that was absent then, for example as etcd, has the present name announced again.
    private func origin(toAnnounce state: MemberState) -> UInt64? {
        guard state.history?.lacksName == true else { return nil }
        let peers = state.others.map { reports[$0.peerURLs].running }
        guard peers.allSatisfy({ $0?.history?.origin != nil }), state.unconnected.isEmpty
        else { return nil }
        // JSON carries 53 bits exactly.
        let fresh = max(1, settings.seed % (1 << 53))
        return peers.compactMap { $0?.history?.name }.first ?? (state.leads ? fresh : nil)
    }
}

extension History {
    /// Data of etcd and of earlier releases has no lineage, and gets none by waiting.
    fileprivate var lacksName: Bool { !isNamed && !lineage.isPending }
}
