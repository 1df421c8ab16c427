import MVCC
import Raft
import Store

/// Looks after the place of a running member in its cluster. It touches no disk, socket or clock: ticks and
/// the reports of peers come in, probes and actions go out.
///
/// It replaces members that have lost their volumes, follows --members-file, promotes learners, names a
/// history that has no name, and says for whom the member waits. A cluster that is whole is not probed.
package struct Supervisor {
    /// What the member knows without asking. The driver fills it anew for every input.
    package struct MemberState {
        package var localID: MemberID
        package var clusterID: UInt64
        package var members: [ClusterMember]
        package var removed: [MemberID]
        package var history: History?
        package var leader: MemberID?
        /// Nil while --members-file cannot be used.
        package var list: MemberList?
        /// The members from which a stream is up.
        package var connected: Set<MemberID> = []
        /// On a leader: the index up to which the log of each member equals its own.
        package var progress: [MemberID: LogIndex] = [:]
        /// Whether members may run etcd, which refuses a second learner.
        package var hasEtcd: Bool

        package init(_ membership: Membership, leader: MemberID?) {
            (localID, clusterID, self.leader) = (membership.localID, membership.clusterID, leader)
            (members, removed) = (membership.members, membership.removedIDs)
            (history, hasEtcd) = (membership.history, membership.hasEtcd)
        }

        var leads: Bool { leader == localID }
        /// The leader, if that is another member and this one could take its place.
        var leadingPeer: ClusterMember? {
            members.contains { $0.id == localID && !$0.isLearner } ? others.first { $0.id == leader } : nil
        }
        var others: [ClusterMember] { members.filter { $0.id != localID } }
        var unconnected: [ClusterMember] { others.filter { !connected.contains($0.id) } }
        var voterCount: Int { members.count { !$0.isLearner } }
    }

    package enum Input {
        case tick
        /// Ends a `probe`, and has a report for each of its URLs.
        case reports([String: PeerReport])
        /// A member without data has probed this one.
        case asked
        /// A member of another cluster takes this one for its peer.
        case called(byCluster: UInt64, from: [String])
        /// Ends a `change`. It has the reason if that was refused.
        case changed(refusal: String?)
    }

    package enum Action: Equatable {
        case probe([String])
        /// The driver makes the checks of `member add`, `member remove` or `member promote` first.
        case change(MembershipChange)
        case handOver(to: MemberID)
        case announce(origin: UInt64)
    }

    /// What a member can wait for.
    package enum Need: CaseIterable, Sendable {
        case leader
        /// Members that take each other for peers serve different clusters.
        case oneCluster
        /// The leader cannot make the next change of the members.
        case members
    }

    /// For each need that is open, the peers that it depends on.
    package private(set) var waits: [Need: String] = [:]

    private var reports = PeerReports()
    private var promotion: Promotion
    private var vacated: [ClusterMember] = []
    private var probe = Schedule()
    /// The change that is under way.
    private var change: MembershipChange?
    private var lastAsked: Instant?
    /// Since when a leader or a peer is missing.
    private var troubledSince: Instant?
    private let electionTimeout: Duration
    private let freshOrigin: UInt64

    /// One round of probes runs at a time.
    private struct Schedule {
        var isUnderWay = false
        var lastBegan: Instant?
        /// Whether the round includes all other members.
        var isComplete = false
    }

    /// The time between two rounds while the members are to change, and while something is only reported.
    package static let probeInterval = Duration.milliseconds(500)
    private static let reportInterval = Duration.seconds(10)

    /// `freshOrigin` is a random number. `keepUpTime` is how far a learner may lag to be promoted.
    package init(electionTimeout: Duration, keepUpTime: Duration, freshOrigin: UInt64) {
        (self.electionTimeout, self.freshOrigin) = (electionTimeout, freshOrigin)
        promotion = Promotion(keepUpTime: keepUpTime)
    }

    package mutating func handle(
        _ input: Input, _ state: MemberState, at now: Instant, into actions: inout [Action]
    ) {
        vacated.removeAll { old in
            state.members.contains { $0.id != old.id && NamedPeer(old).isAt($0.peerURLs) }
        }
        switch input {
        case .tick: tick(state, at: now, into: &actions)
        case .reports(let byURL):
            (probe.isUnderWay, reports.byURL) = (false, byURL)
            if let leader = state.leadingPeer, reports[leader.peerURLs].waiting?.claim?.member == leader.id {
                actions.append(.handOver(to: state.localID))
            }
            guard probe.isComplete else { return }
            if let origin = origin(toAnnounce: state) { actions.append(.announce(origin: origin)) }
            if state.leads, change == nil { takeStep(state, into: &actions) }
        case .asked: lastAsked = now
        case .called(let cluster, let urls): reports.noteCall(ofCluster: cluster, from: urls, at: now)
        case .changed(let refusal):
            if case .promote = change.take() { return }
            waits[.members] = refusal.map { "the change to be accepted (\($0))" }
        }
    }

    private mutating func tick(_ state: MemberState, at now: Instant, into actions: inout [Action]) {
        let isWhole = state.leader != nil && state.unconnected.isEmpty
        troubledSince = isWhole ? nil : troubledSince ?? now
        let isTroubled = troubledSince.map { now - $0 >= max(.seconds(3), electionTimeout * 3) } ?? false
        if let learner = promotion.candidate(state, mayPromote: change == nil, at: now) {
            propose(.promote(learner), into: &actions)
        }
        let plan = MembershipPlan(state, vacated: vacated)
        let isAsked = lastAsked.map { now - $0 < Self.reportInterval / 2 } ?? false
        let isChanging = state.leads && (isAsked || plan.differsFromList)
        if !isChanging { waits[.members] = nil }
        explain(state, isTroubled: isTroubled, at: now)
        let members = state.others.flatMap(\.peerURLs)
        if isChanging {
            let vacant = isAsked ? plan.vacant + vacated.map(NamedPeer.init) : plan.missing
            begin(
                members + vacant.flatMap(\.urls), every: Self.probeInterval, isComplete: true, at: now,
                into: &actions)
        } else if isAsked || !plan.missing.isEmpty {
            // Machines that the list names must hear of this cluster before they bootstrap another one. And a
            // leader does not notice it when its own URL leads to its successor.
            let leader = isAsked ? state.leadingPeer?.peerURLs ?? [] : []
            let urls = plan.missing.flatMap(\.urls) + (isTroubled ? members : leader)
            begin(urls, every: Self.probeInterval, isComplete: false, at: now, into: &actions)
        } else if isTroubled || (isWhole && state.history?.lacksName == true) {
            begin(members, every: Self.reportInterval, isComplete: true, at: now, into: &actions)
        }
    }

    private mutating func begin(
        _ urls: [String], every interval: Duration, isComplete: Bool, at now: Instant,
        into actions: inout [Action]
    ) {
        guard !probe.isUnderWay, probe.lastBegan.map({ now - $0 >= interval }) ?? true else { return }
        probe = Schedule(isUnderWay: true, lastBegan: now, isComplete: isComplete)
        actions.append(.probe(urls))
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
        return peers.compactMap { $0?.history?.name }.first ?? (state.leads ? freshOrigin : nil)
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
    }
}

extension History {
    /// Data of etcd and of earlier releases has no lineage, and gets none by waiting.
    fileprivate var lacksName: Bool { !isNamed && !lineage.isPending }
}
