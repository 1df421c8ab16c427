import Logging
import Raft
import Recovery
import Store
import Time

/// Says when this member is compared with its peers, and what follows from a difference.
///
///     trigger     when                                       a difference means
///     start       before it serves (InitialCorruptCheck)     the start is refused
///     period      as the leader, by --corrupt-check-time     the alarm CORRUPT for that peer
///     compaction  as the leader (CompactHashCheck)           the alarm CORRUPT for the minority
///     healing     before a state from before is served       the state is discarded, if twice outvoted
///     etcd        while etcd is in the cluster               the minority has to be replaced (`Divergence`)
///
/// Raft compares only terms and indexes. Those of a database from an earlier cluster at the same addresses
/// may fit the log of the present one, which is why a healing ends with a comparison.
struct CorruptionChecks {
    enum Trigger: Hashable { case start, period, compaction, healing, etcd(MemberID) }

    private(set) var divergence: Divergence

    /// The checks that are under way. One that waits for its own hash has no comparisons yet.
    private var checks: [Trigger: [Comparison]] = [:]
    private var awaitsStartCheck: Bool
    /// Nil unless the member has a state that is not proved yet.
    private var healing: HealingRounds?
    private var period: Recurrence
    private var compaction: Recurrence
    /// The last compaction at which the hashes of all members were compared.
    private var comparedCompaction: Int64 = 0
    /// The own hash with which each of the first three triggers has last begun.
    private var ownHashes: [Trigger: KeysHash] = [:]
    private var warnings: [MemberID: Set<String>] = [:]
    private let logger: Logger

    init(_ settings: Supervisor.Settings, logger: Logger) {
        (self.logger, divergence) = (logger, Divergence(logger: logger))
        awaitsStartCheck = settings.comparesAtStart
        healing = settings.hasKeptState ? HealingRounds() : nil
        period = Recurrence(every: settings.comparisonInterval)
        compaction = Recurrence(every: settings.compactionComparisonInterval)
    }

    var allowsServing: Bool { !awaitsStartCheck && healing == nil }

    mutating func tick(_ state: MemberState, at now: MonotonicTime, into actions: inout [Supervisor.Action]) {
        if state.others.isEmpty { awaitsStartCheck = false }
        if awaitsStartCheck, checks[.start] == nil {
            logger.info(
                "starting initial corruption check", metadata: ["local-member-id": "\(state.localID.hex)"])
            hashOwnKeys(at: 0, for: .start, into: &actions)
        }
        // The times pass on every member, as in etcd, or a leader that often changes would never check.
        if period.isDue(at: now), state.leads { hashOwnKeys(at: 0, for: .period, into: &actions) }
        if compaction.isDue(at: now), state.leads, let revision = state.revisions.compaction,
            revision > comparedCompaction
        {
            hashOwnKeys(at: revision, for: .compaction, into: &actions)
        }
        if healing?.isDue(at: now) == true, checks[.healing] == nil, state.healing == nil, state.leader != nil
        {
            beginHealingRound(state, at: now, into: &actions)
        }
        for comparison in divergence.tick(state, at: now, into: &actions) {
            begin([comparison], for: .etcd(comparison.peer.id), state, at: now, into: &actions)
        }
    }

    mutating func take(
        _ response: Question.Response?, to question: Question, _ state: MemberState, at now: MonotonicTime,
        into actions: inout [Supervisor.Action]
    ) {
        guard let trigger = question.trigger else {
            fatalError("A check has got the response of another rule.")
        }
        guard let place = question.place else {
            guard case .hash(let own) = response else {
                if trigger == .start { awaitsStartCheck = false }
                return checks[trigger] = nil
            }
            if trigger == .period {
                logger.info(
                    "comparing the hashes of all members",
                    metadata: [
                        "revision": .stringConvertible(own.hashRevision),
                        "hash": .stringConvertible(own.hash),
                    ])
            }
            ownHashes[trigger] = own
            let comparisons = state.others.map { Comparison(keysOf: $0, with: own) }
            return begin(comparisons, for: trigger, state, at: now, into: &actions)
        }
        checks[trigger]?[place].take(response, state)
        ask(place, of: trigger, into: &actions)
        endIfComplete(trigger, state, at: now, into: &actions)
    }

    private mutating func hashOwnKeys(
        at revision: Int64, for trigger: Trigger, into actions: inout [Supervisor.Action]
    ) {
        guard checks[trigger] == nil else { return }
        checks[trigger] = []
        actions.append(
            .ask(Question(subject: .hash(revision: revision), peer: nil, trigger: trigger, place: nil)))
    }

    private mutating func beginHealingRound(
        _ state: MemberState, at now: MonotonicTime, into actions: inout [Supervisor.Action]
    ) {
        // Where the others are no majority, nothing could tell which side is right.
        guard state.members.canSpare(state.localID) else { return trustState(into: &actions) }
        let comparisons = state.others.filter { !$0.isLearner }.compactMap { voter in
            state.program(of: voter.id).map { Comparison(stateOf: voter, $0, state, isHealing: true) }
        }
        begin(comparisons, for: .healing, state, at: now, into: &actions)
    }

    private mutating func begin(
        _ comparisons: [Comparison], for trigger: Trigger, _ state: MemberState, at now: MonotonicTime,
        into actions: inout [Supervisor.Action]
    ) {
        checks[trigger] = comparisons
        for place in comparisons.indices { ask(place, of: trigger, into: &actions) }
        endIfComplete(trigger, state, at: now, into: &actions)
    }

    private func ask(_ place: Int, of trigger: Trigger, into actions: inout [Supervisor.Action]) {
        guard let comparison = checks[trigger]?[place], let (subject, isOwn) = comparison.next else { return }
        let peer = isOwn ? nil : comparison.peer
        actions.append(.ask(Question(subject: subject, peer: peer, trigger: trigger, place: place)))
    }

    private mutating func endIfComplete(
        _ trigger: Trigger, _ state: MemberState, at now: MonotonicTime,
        into actions: inout [Supervisor.Action]
    ) {
        guard let comparisons = checks[trigger] else { return }
        let results = comparisons.compactMap(\.result)
        guard results.count == comparisons.count else { return }
        checks[trigger] = nil
        comparisons.forEach { warn(of: $0) }
        switch (trigger, ownHashes[trigger]) {
        case (.start, let own?): endStartCheck(own, comparisons, state, into: &actions)
        case (.period, let own?): endPeriodicCheck(own, comparisons, state, into: &actions)
        case (.compaction, let own?): endCompactionCheck(own, comparisons, state, into: &actions)
        case (.etcd(let peer), _): divergence.compared(peer, results[0], at: now)
        default: endHealingRound(results, state, at: now, into: &actions)
        }
    }

    private mutating func warn(of comparison: Comparison) {
        let peer = comparison.peer
        for text in comparison.warnings where warnings[peer.id, default: []].insert(text).inserted {
            logger.warning("\(text)", metadata: ["member": "\(peer.id.hex)", "name": "\(peer.name)"])
        }
    }
}

/// The consequences.
extension CorruptionChecks {
    private mutating func endStartCheck(
        _ own: KeysHash, _ comparisons: [Comparison], _ state: MemberState,
        into actions: inout [Supervisor.Action]
    ) {
        if let (peer, hash) = comparisons.differingHashes.first {
            let text =
                "checkInitialHashKV failed: found different hash values from remote peer \(peer.hex) at "
                + "revision \(own.hashRevision): \(own.hash) here, \(hash) there. One of the two is damaged: "
                + "compare `etcdctl endpoint hashkv --cluster`, and replace the member that differs from the "
                + "others"
            return actions.append(.refuseStart(text))
        }
        logger.info(
            "initial corruption checking passed; no corruption",
            metadata: ["local-member-id": "\(state.localID.hex)"])
        awaitsStartCheck = false
    }

    private func endPeriodicCheck(
        _ own: KeysHash, _ comparisons: [Comparison], _ state: MemberState,
        into actions: inout [Supervisor.Action]
    ) {
        for (peer, hash) in comparisons.differingHashes {
            logger.error(
                "found different hash values from remote peer",
                metadata: [
                    "remote-peer-id": "\(peer.hex)", "revision": .stringConvertible(own.hashRevision),
                    "local-member-hash": .stringConvertible(own.hash),
                    "remote-peer-hash": .stringConvertible(hash),
                ])
            raiseAlarm(for: peer, state, into: &actions)
        }
    }

    /// Peers that are silent, or have not finished the compaction, are asked again at the next time.
    private mutating func endCompactionCheck(
        _ own: KeysHash, _ comparisons: [Comparison], _ state: MemberState,
        into actions: inout [Supervisor.Action]
    ) {
        let agreeing = [state.localID] + comparisons.filter { $0.result?.agrees == true }.map(\.peer.id)
        let voices = agreeing.map { (member: $0, hash: own.hash) } + comparisons.differingHashes
        let (size, isUnanimous) = (comparisons.count + 1, voices.count == agreeing.count)
        var fields: Logger.Metadata = ["compact-revision": .stringConvertible(own.hashRevision)]
        if voices.count == size { comparedCompaction = max(comparedCompaction, own.hashRevision) }
        if isUnanimous {
            if voices.count == size { logger.info("finished compaction hash check", metadata: fields) }
            return
        }
        let right = voices.first { voice in 2 * voices.count { $0.hash == voice.hash } > size }?.hash
        // Without a majority the alarm names member 0, as that of etcd does.
        for suspect in right == nil ? [MemberID(0)] : voices.filter({ $0.hash != right }).map(\.member) {
            fields["remote-peer-id"] = "\(suspect.hex)"
            logger.error("found different compaction hash values", metadata: fields)
            raiseAlarm(for: suspect, state, into: &actions)
        }
    }

    private func raiseAlarm(for id: MemberID, _ state: MemberState, into actions: inout [Supervisor.Action]) {
        let alarm = AlarmRecord(member: id, kind: .corrupt)
        let harmsEtcd = state.hasEtcd && EtcdRelease(state.membership.servedVersion).has(.corruptAlarm)
        if !state.alarms.contains(alarm), !harmsEtcd { actions.append(.arm(alarm)) }
    }

    private mutating func endHealingRound(
        _ results: [Comparison.Result], _ state: MemberState, at now: MonotonicTime,
        into actions: inout [Supervisor.Action]
    ) {
        switch healing?.judge(results, voterCount: state.voterCount, at: now) {
        case .undecided, nil: break
        case .same: trustState(into: &actions)
        case .outvoted(let what):
            actions.append(.discardState("it differs from a majority of the voters in: \(what)"))
        case .incomparable:
            logger.warning(
                "the state could not be compared with that of another member",
                metadata: ["advice": "run `etcdctl endpoint hashkv --cluster`"])
            trustState(into: &actions)
        }
    }

    private mutating func trustState(into actions: inout [Supervisor.Action]) {
        healing = nil
        actions.append(.trustState)
    }
}

extension [Comparison] {
    fileprivate var differingHashes: [(member: MemberID, hash: UInt32)] {
        filter { $0.result?.difference != nil }.compactMap { each in each.hash.map { (each.peer.id, $0.hash) }
        }
    }
}
