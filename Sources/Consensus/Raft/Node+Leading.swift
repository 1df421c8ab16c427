extension Node {
    mutating func becomeLeader() {
        invariant(role == .candidate, "A member became leader without an election.")
        let isAfterLoss = isElectedAfterLoss
        reset(to: term)
        role = .leader
        clock.sinceCluster = 0
        leader = settings.id
        // As a leader's remark this would be a decision, and the driver has made none yet.
        remarks.backlog = nil
        // Any entry that may not be applied yet can be a configuration change.
        leading.pendingConfigurationIndex = log.last
        if let place = roster.place(of: settings.id) { _ = roster[place].acknowledge(log.persisted) }
        if isAfterLoss { append(data: afterLoss.entry, kind: .normal) }
        // Entries of earlier terms are committed together with the first one of this term behind them (Raft
        // §5.4.2).
        append(data: [], kind: .normal)
        broadcastAppends()
    }

    mutating func tickLeader() {
        let own = settings.id
        let silence = clock.sinceCluster
        if roster.tally({ $0.id == own || $0.silentTicks ?? .max < silence }) == .won {
            clock.sinceCluster = 0
        }
        clock.sinceHeartbeat += 1
        for place in roster.progress.indices { roster[place].tick() }
        tickSearch()
        tickSnapshotWaits()
        if clock.sinceContact >= settings.electionTicks {
            clock.sinceContact = 0
            if leaveToOthers() { return }
            checkQuorum()
            if role != .leader { return }
            // The leader gives up a transfer that takes longer than an election (thesis §3.10).
            leading.transferee = nil
        }
        if clock.sinceHeartbeat >= settings.heartbeatTicks {
            clock.sinceHeartbeat = 0
            broadcastHeartbeats()
        }
    }

    /// Steps down if no quorum has answered for a whole period, because the others may have elected another
    /// leader (thesis §6.2).
    private mutating func checkQuorum() {
        let own = settings.id
        if roster.tally({ $0.id == own || $0.isRecentlyActive }) != .won {
            return becomeFollower(term: term, leader: nil)
        }
        for place in roster.progress.indices {
            if !roster[place].isRecentlyActive { roster[place].fellSilent() }
            roster[place].isRecentlyActive = false
        }
    }

    /// What became of a proposal.
    package enum Proposal: Equatable, Sendable {
        /// It is in the log of this leader.
        case appended
        /// It was sent to the leader, which may still drop it.
        case forwarded
        case dropped(ProposalDrop)
    }

    /// Why a proposal did not enter the log.
    package enum ProposalDrop: Equatable, Sendable {
        case noLeader
        /// This leader is no longer a member.
        case removed
        case transferInProgress
        /// An earlier configuration change may be unapplied.
        case changePending
        /// The change does not fit the configuration.
        case changeRefused(ConfigurationChangeError)
    }

    /// The terms in which a proposal that is sent to the leader may enter the log.
    package enum Binding: Sendable {
        /// A leader that no longer leads sends it on to the next.
        case anyTerm
        /// It is dropped unless its receiver still leads the present term.
        case presentTerm
    }

    /// Proposes `count` normal entries, which are accepted or dropped together.
    package mutating func propose(
        count: Int, data: (Int) -> [UInt8], boundTo binding: Binding = .anyTerm, into effects: inout Effects
    ) -> Proposal {
        let outcome: Proposal
        if role == .leader {
            outcome = appendProposal(count: count, data: data)
        } else if let leader {
            let bound = binding == .presentTerm ? term : Term(0)
            send(.proposal((0..<count).map(data)), to: leader, term: bound, revealing: .nothing)
            outcome = .forwarded
        } else {
            outcome = .dropped(.noLeader)
        }
        settle(into: &effects)
        return outcome
    }

    /// Proposes one configuration change.
    package mutating func propose(
        _ change: ConfigurationProposal, into effects: inout Effects
    ) -> Proposal {
        let outcome: Proposal
        if role == .leader {
            outcome = appendChange(change)
        } else if let leader {
            send(.configurationProposal(change), to: leader, term: Term(0), revealing: .nothing)
            outcome = .forwarded
        } else {
            outcome = .dropped(.noLeader)
        }
        settle(into: &effects)
        return outcome
    }

    mutating func appendProposal(count: Int, data: (Int) -> [UInt8]) -> Proposal {
        if let drop = proposalDrop { return .dropped(drop) }
        log.reserve(count)
        for offset in 0..<count { append(data: data(offset), kind: .normal) }
        broadcastAppends()
        return .appended
    }

    /// A change that comes too early is dropped, and the proposer is told. etcd's raft replaces it by an
    /// empty entry; the effect on the configuration is the same.
    mutating func appendChange(_ proposal: ConfigurationProposal) -> Proposal {
        if let drop = proposalDrop { return .dropped(drop) }
        if leading.pendingConfigurationIndex > log.applied { return .dropped(.changePending) }
        do throws(ConfigurationChangeError) {
            _ = try roster.configuration.applying(proposal.change)
        } catch {
            return .dropped(.changeRefused(error))
        }
        append(data: proposal.data, kind: proposal.kind)
        leading.pendingConfigurationIndex = log.last
        broadcastAppends()
        return .appended
    }

    private var proposalDrop: ProposalDrop? {
        if roster.place(of: settings.id) == nil { return .removed }
        return leading.transferee == nil ? nil : .transferInProgress
    }

    mutating func append(data: [UInt8], kind: Entry.Kind) {
        log.append(Entry(id: EntryID(term: term, index: log.last + 1), kind: kind, data: data))
    }

    /// The leader's own entries have become durable, so the leader counts for them now.
    mutating func acknowledgeOwn() {
        guard let place = roster.place(of: settings.id) else { return }
        if roster[place].acknowledge(log.persisted) { advanceCommit() }
        tellDurable()
    }

    /// Commits the entries that a quorum has, if the last of them is of this term (Raft §5.4.2, figure 8).
    mutating func advanceCommit() {
        guard let index = roster.quorumMatch, index > log.committed, log.term(at: index) == term else {
            return
        }
        log.commit(through: index)
        releaseReads()
        leading.uncommittedTicks = 0
        broadcastAppends()
    }

    // Leadership transfer (thesis §3.10).

    /// Asks for `member` to become the leader. Nothing happens while no leader is known.
    package mutating func transferLeadership(to member: MemberID, into effects: inout Effects) {
        if role == .leader {
            beginTransfer(to: member)
        } else if let leader {
            send(.transferLeadership(to: member), to: leader, term: Term(0), revealing: .ballot)
        }
        settle(into: &effects)
    }

    mutating func beginTransfer(to member: MemberID) {
        guard member != settings.id, roster.configuration.isVoter(member), leading.transferee != member,
            let place = roster.place(of: member)
        else { return }
        leading.transferee = member
        leading.hasOfferedLeadership = true
        clock.sinceContact = 0
        if roster[place].match == log.last {
            send(.timeoutNow, to: member, revealing: .ballot)
        } else {
            _ = sendAppend(at: place, allowsEmpty: false)
        }
    }
}
