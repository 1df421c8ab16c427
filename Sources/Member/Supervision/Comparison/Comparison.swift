import Invariants
import Raft
import Recovery
import Store

/// Compares the state of one peer with that of this member, by what every etcd can be asked.
///
///     1. note the own revisions and members
///     2. have the peer catch up
///     3. ask for its newest hash
///     4. ask for its auth revision, if there have ever been users or roles
///     5. ask for its report, which has its members, and shows that all this came from the same history
///     6. catch up
///     7. hash the own keys at the revision of 3
///
/// An equal peer cannot be ahead of this member after 6, nor behind 1 if 2 has worked. So neither lag nor
/// load looks like a difference. Without a hash, the peer's status stands for 2 and 3, and there is no 7.
/// An etcd before 3.4 tells no hash, and nothing for 4.
///
/// The checks that etcd has too begin with an own hash, and take only step 3, at its revision, and 5 if
/// the hashes differ. They need no leader, and one own hash serves for all peers.
struct Comparison {
    enum Result: Equatable {
        /// The keys are equal through `revision`. `isCurrent` says that the peer had caught up.
        case same(revision: Int64, isCurrent: Bool)
        /// `what` differs at `revision` or before.
        case different(what: String, revision: Int64)
        /// The responses prove nothing, for example because a compaction came between the two hashes.
        case unknown
        /// The peer or the leader has not responded, or the peer is of another history.
        case silent
    }

    let peer: ClusterMember
    /// Nil while there is a `next` step.
    private(set) var result: Result?
    private(set) var hash: KeysHash?
    /// What the operator should know about the peer, although it is no difference.
    private(set) var warnings: [String] = []

    private var steps: [(subject: Question.Subject, isOwn: Bool)]
    private var own: KeysHash?
    private var before = (revisions: Revisions(keys: 0), stages: [MemberID: MemberListComparison.Stage]())
    private var theirs = Revisions(keys: 0)
    private var members: [ClusterMember]?
    private var isCurrent = false
    private var isHealing = false

    init(keysOf peer: ClusterMember, with own: KeysHash) {
        (self.peer, self.own, steps) = (peer, own, [(.hash(revision: own.hashRevision), false)])
    }

    /// A member of this server finds out by itself that it is behind. It is made to catch up only for one
    /// that `isHealing`, which has to find out whether it has more than the others.
    init(
        stateOf peer: ClusterMember, _ program: PeerProgram, _ state: MemberState, isHealing: Bool = false,
        sparesHash: Bool = false
    ) {
        var asked: [Question.Subject] = [.status]
        if program.tellsHash, !sparesHash {
            let catchesUp = (program.isEtcd || isHealing) && program.version >= .v3_5
            asked = (catchesUp ? [.readIndex] : []) + [.hash(revision: 0)]
        }
        let hasAccounts = state.revisions.auth ?? 0 > 1 && peer.isStarted
        if program.tellsHash, hasAccounts { asked.append(.authRevision) }
        (self.peer, self.isHealing) = (peer, isHealing)
        steps = (asked + [.report]).map { ($0, false) } + [(.readIndex, true)]
        before = (state.revisions, state.stages)
    }

    var next: (subject: Question.Subject, isOwn: Bool)? { result == nil ? steps.first : nil }

    /// Takes the response to `next`.
    mutating func take(_ response: Question.Response?, _ state: MemberState) {
        invariant(next != nil, "A comparison has got a response, and has asked nothing.")
        let (subject, isOwn) = steps.removeFirst()
        switch (subject, response) {
        case (.readIndex, .caughtUp) where isOwn: compareNumbers(state)
        case (.readIndex, _) where !isOwn: isCurrent = response != nil
        case (.hash, .hash(let found)):
            if isOwn { own = found } else { hash = found }
            if let own, let hash { return conclude(compare(own, hash)) }
            theirs = Revisions(keys: found.hashRevision, compaction: found.compactRevision)
        case (.hash, .refusal):
            // The peer has read all its records for its hash, so it has a better copy.
            let isWorse = isOwn && isHealing && state.isDamaged
            result = isWorse ? .different(what: "damaged records", revision: theirs.keys) : .unknown
        case (.status, .status(let revision, let hasCaughtUp)):
            (theirs.keys, isCurrent) = (revision, hasCaughtUp)
        case (.status, _):
            if peer.isStarted {
                warnings.append("a member is not compared: its client URLs do not tell its status")
            }
            result = .unknown
        case (.authRevision, .authRevision(let revision)): theirs.auth = revision
        case (.authRevision, _):
            warnings.append(
                "users and roles are not compared with a member: /metrics of its client URLs cannot be read")
        case (.report, .report(.running(let report))):
            members = report.members
            if let own, let hash { conclude(compare(own, hash)) }
        default: result = .silent
        }
    }

    /// A difference counts only once the peer has shown that it is of this history.
    private mutating func conclude(_ found: Result) {
        if found.difference != nil, members == nil { steps = [(.report, false)] } else { result = found }
    }

    private mutating func compareNumbers(_ state: MemberState) {
        let now = state.revisions
        let excess = theirs.excess(over: now) ?? (isCurrent ? before.revisions.excess(over: theirs) : nil)
        if let what = excess ?? differingVoters(state) {
            result = .different(what: what, revision: max(theirs.keys, before.revisions.keys))
        } else if hash != nil {
            // Asked for by its number, the revision of a compaction gives the hash from before that
            // compaction.
            steps = [(.hash(revision: theirs.keys == now.compaction ? 0 : theirs.keys), true)]
        } else {
            // Writes that are under way may hide a difference of a few revisions.
            let isQuiet = isCurrent && before.revisions.keys == now.keys
            result = isQuiet ? .same(revision: theirs.keys, isCurrent: true) : .unknown
        }
    }

    /// A learner is only warned of, because it changes no quorum.
    private mutating func differingVoters(_ state: MemberState) -> String? {
        guard let members else { return nil }
        let etcd = state.program(of: peer.id).flatMap { $0.isEtcd ? EtcdRelease($0.version) : nil }
        let lists = MemberListComparison(
            theirs: MemberListComparison.stages(members), before: isCurrent ? before.stages : [:],
            now: state.stages, mistakesLearners: etcd?.has(.updatedLearner) == true)
        warnings += lists.learners.map {
            "only some members have the learner \($0.hex): promote or remove it at one that lists it"
        }
        return lists.voters.isEmpty ? nil : "voters (\(lists.voters.map(\.hex).joined(separator: ", ")))"
    }

    private func compare(_ own: KeysHash, _ other: KeysHash) -> Result {
        guard own.hashRevision == other.hashRevision, own.compactRevision == other.compactRevision else {
            return .unknown
        }
        if own.hash == other.hash { return .same(revision: own.hashRevision, isCurrent: isCurrent) }
        // Without a key, the hash of etcd depends on how far its compaction is (`HashRule.keptAt`).
        let isUnstable = own.compactRevision > 0 && own.isKeyless
        return isUnstable ? .unknown : .different(what: "keys", revision: own.hashRevision)
    }
}

extension Comparison.Result {
    var agrees: Bool { if case .same = self { true } else { false } }
    var difference: String? { if case .different(let what, _) = self { what } else { nil } }
}

extension MemberState {
    fileprivate var stages: [MemberID: MemberListComparison.Stage] {
        MemberListComparison.stages(members, removed: removed)
    }
}

extension PeerProgram {
    /// Whether its peer port has /members/hashkv.
    package var tellsHash: Bool { !isEtcd || version >= .v3_4 }
}
