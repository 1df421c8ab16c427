import Raft

/// Why the clients of a member are better off at another one.
package enum Unavailability: String, CaseIterable, Sendable {
    /// It hears no leader, or leads no quorum.
    case cutOff = "cut_off"
    /// It applies entries long after the leader or will soon, or waits for a snapshot.
    case behind
    /// It is so far ahead of its WAL that it will soon apply no more, or it cannot read its database.
    case disk
}

/// Decides at each tick whether a member can serve its clients.
///
/// It does not flap, because a member serves again only when it is well below the limits that have stopped
/// it: when it hears a leader, lags by at most a quarter of an election timeout, is half as far ahead of
/// its WAL, and has lost a third of its backlog.
package struct Availability: Sendable {
    /// A member at one tick.
    package struct Observation {
        var ticksWithoutCluster: UInt64 = 0
        /// An entry that is slow to apply on all members is no reason to send clients anywhere.
        var leaderApplied = LogIndex(0)
        package var applied = LogIndex(0)
        var bytesAheadOfDisk = 0
        var isSoleVoter = false
        /// Whether a write of the WAL does not return.
        package var isWALStalled = false
        /// Whether a read of the database has not returned for an election timeout.
        package var isDatabaseStalled = false
        /// Its backlog and that of the majority, as shares of the bound at which no entry is applied. Nil if
        /// the leader tells none.
        package var backlogs: (own: Double, majority: Double)?
    }

    /// Nil while the member can serve.
    package private(set) var verdict: Unavailability?
    private let electionTicks: UInt64
    /// Half of what a member can hold, which leaves room for the writes that it has proposed already.
    private let aheadBytesMax: Int
    /// An entry that the leader has applied, and the ticks for which this member has not.
    private var awaited: (index: LogIndex, ticks: UInt64)?
    /// The ticks that the entry before it has taken.
    private var lastLag: UInt64 = 0
    /// For how long it has been outrun, and for how long that still counts. A backlog falls with each flush.
    private var outrun: (ticks: UInt64, ticksLeft: UInt64) = (0, 0)

    /// The last entry that it has applied, and for how many ticks it has lacked a later one since.
    private var progress = (applied: LogIndex(0), idleTicks: 0 as UInt64)
    private var isStuck = false

    /// The election timeouts for which a call would wait now. A member that only lags still answers, as one
    /// of etcd does.
    package var expectedWait: Double { verdict == nil ? 0 : isStuck ? .infinity : lag }

    /// How long after the leader the member applies entries, in election timeouts.
    package var lag: Double { Double(max(lastLag, awaited?.ticks ?? 0, 1) - 1) / Double(electionTicks) }

    package init(_ settings: Node.Settings) {
        electionTicks = settings.electionTicks
        aheadBytesMax = settings.limits.unappliedBytesMax / 2
    }

    package mutating func tick(_ member: Observation) {
        // Most elections are over by then.
        if 2 * member.ticksWithoutCluster >= 3 * electionTicks, !member.isSoleVoter {
            (verdict, awaited, isStuck) = (.cutOff, nil, true)
            return
        }
        let isIdle = member.applied == progress.applied && member.applied < member.leaderApplied
        progress = (member.applied, isIdle ? progress.idleTicks + 1 : 0)
        isStuck =
            progress.idleTicks >= electionTicks
            || member.isWALStalled && member.bytesAheadOfDisk > aheadBytesMax
        let lag = measureLag(of: member)
        outrun = (isOutrun(member) ? outrun.ticks + 1 : 0, max(outrun.ticksLeft, 1) - 1)
        if 2 * outrun.ticks >= electionTicks { outrun.ticksLeft = 2 * electionTicks }
        let bytesMax = verdict == nil ? aheadBytesMax : aheadBytesMax / 2
        if member.isSoleVoter {
            verdict = nil
        } else if member.bytesAheadOfDisk > bytesMax || member.isDatabaseStalled {
            verdict = .disk
        } else if lag.ticks >= electionTicks || outrun.ticksLeft > 0 {
            // A slow disk is the reason for both, and would otherwise change it with each sync.
            if verdict != .disk { verdict = .behind }
        } else if lag.isOver, lag.ticks <= max(1, electionTicks / 4) {
            verdict = nil
        }
    }

    /// Whether the cluster goes on at a pace that brings this member to its bound. Its clients have to leave
    /// before that, because a write that is proposed by then may wait for seconds.
    private func isOutrun(_ member: Observation) -> Bool {
        guard let (own, majority) = member.backlogs else { return false }
        return verdict == nil ? own >= max(0.75, majority + 0.25) : own > max(0.5, majority)
    }

    /// Follows one entry at a time until it is applied.
    private mutating func measureLag(of member: Observation) -> (ticks: UInt64, isOver: Bool) {
        let (index, ticks) = awaited ?? (member.leaderApplied, 0)
        let isOver = member.applied >= index
        awaited = isOver ? (member.leaderApplied, 1) : (index, ticks + 1)
        if isOver { lastLag = ticks }
        return (ticks, isOver)
    }
}
