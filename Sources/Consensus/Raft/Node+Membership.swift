extension Node {
    /// The state machine has decided on the configuration change at `index`. Nil means that it refused the
    /// change. The call also stands for `applied(index)`.
    package mutating func configurationDecided(
        _ index: LogIndex, _ change: ConfigurationChange?, into effects: inout Effects
    ) {
        // The change was given out before a snapshot was received that includes it, so the decision no longer
        // matters.
        if applying.undecided == index {
            applying.undecided = nil
            var next = roster.configuration
            var refusal: ConfigurationChangeError?
            if let change {
                do throws(ConfigurationChangeError) {
                    next = try next.applying(change)
                } catch {
                    refusal = error
                }
            }
            takeConfiguration(next, at: index, refusal: refusal)
            markApplied(index)
        }
        settle(into: &effects)
    }

    mutating func takeConfiguration(
        _ configuration: ConfigurationState, at index: LogIndex, refusal: ConfigurationChangeError?
    ) {
        applying.taken.append(
            ConfigurationTaken(index: index, configuration: configuration, refusal: refusal))
        if configuration == roster.configuration { return }
        let wasSole = isSoleVoter
        roster.change(to: configuration, next: log.last + 1)
        if isSoleVoter != wasSole {
            clock.redraw(electionTicks: settings.electionTicks, isAlone: isSoleVoter)
        }
        guard role == .leader else { return }
        if let transferee = leading.transferee, !configuration.isVoter(transferee) {
            leading.transferee = nil
        }
        // A leader that was removed goes on leading until its server stops it, so that the cluster has a
        // leader meanwhile (thesis §4.2.2).
        if let place = roster.place(of: settings.id) { _ = roster[place].acknowledge(log.persisted) }
        // The new quorum may be smaller, and have entries that the old one did not have.
        advanceCommit()
        confirmReads()
        broadcastAppends()
        probeNewMembers()
    }

    private mutating func probeNewMembers() {
        for place in roster.progress.indices where roster[place].id != settings.id {
            _ = sendAppend(at: place, allowsEmpty: false)
        }
    }

    /// The leader ends a joint configuration once it has applied its entry, unless the change says that a
    /// further change does.
    mutating func leaveJointByItself() {
        guard roster.configuration.isJoint, roster.configuration.autoLeave,
            leading.pendingConfigurationIndex <= log.applied
        else { return }
        append(data: [], kind: .configurationChangeV2)
        leading.pendingConfigurationIndex = log.last
        broadcastAppends()
    }
}

extension Node {
    /// The state of the node for metrics, status calls and the check before a promotion.
    package struct Status: Equatable, Sendable {
        package var term: Term
        package var role: Role
        package var leader: MemberID?
        package var committed: LogIndex
        package var applied: LogIndex
        package var transferee: MemberID?
        /// True when this leader has asked another member in this term to take over. That member may do so at
        /// any time.
        package var hasOfferedLeadership: Bool
        /// This member decides alone.
        package var isSoleVoter: Bool
        /// The oldest and the newest entry in memory; `first` is one above `last` when there is none.
        package var first: LogIndex
        package var last: LogIndex
        /// The last committed entry that is durable on this member. `applied` may be ahead of it.
        package var durable = LogIndex(0)
        /// Nil unless this member has `Amnesia`.
        package var healing: HealingStage?
    }

    /// Brings `status` up to date; kept as a stored property because reading it must not copy a node
    /// (616 bytes and their reference counts, seen as memcpy in a profile of single proposals).
    mutating func refreshStatus() {
        status = Status(
            term: term, role: role, leader: leader, committed: log.committed, applied: log.applied,
            transferee: leading.transferee, hasOfferedLeadership: leading.hasOfferedLeadership,
            isSoleVoter: isSoleVoter, first: log.first, last: log.last,
            durable: min(log.committed, log.persisted))
        if healing != nil { status.healing = healingStage }
    }

    package var configuration: ConfigurationState { roster.configuration }
    /// The memory that the log takes.
    package var logBytes: Int { log.bytes }
    /// The ticks since this member has heard a leader, or has led a quorum that responds.
    package var ticksWithoutCluster: UInt64 { clock.sinceCluster }
    /// True on a leader that should not be given proposals before more entries are applied and durable.
    package var isLeaderFull: Bool {
        role == .leader && max(log.unappliedBytes, log.unpersistedBytes) > settings.limits.unappliedBytesMax
    }

    /// What a leader knows of a member.
    package struct MemberProgress: Equatable, Sendable {
        package var id: MemberID
        package var match: LogIndex
        package var isRecentlyActive: Bool
        /// Whether it has responded within half an election timeout.
        package var isResponding: Bool
        package var isInstallingSnapshot: Bool
        package var remarks: Remarks
    }

    /// Every member ascending; meaningful on a leader only.
    package var progress: [MemberProgress] {
        roster.progress.map {
            MemberProgress(
                id: $0.id, match: $0.match, isRecentlyActive: $0.isRecentlyActive || $0.id == settings.id,
                isResponding: $0.silentTicks ?? .max <= settings.electionTicks / 2 + 1,
                isInstallingSnapshot: $0.isInstallingSnapshot, remarks: $0.remarks)
        }
    }

    /// The O(n) invariants, for tests and simulation.
    package func checkInvariants() {
        log.checkInvariants(isRestoring: applying.restore != nil)
        roster.checkInvariants()
        invariant(
            role != .leader || leader == settings.id,
            "This member leads, but names another member as the leader.")
        invariant(
            role != .candidate || vote == settings.id,
            "This member is a candidate, but has not voted for itself.")
        invariant(
            saved.term <= term,
            "The stored term \(saved.term.rawValue) is above the term in memory, \(term.rawValue).")
    }
}
