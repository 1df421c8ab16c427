import Raft
import Recovery
import Replication
import Store
import Synchronization
import Time

/// What every thread may read about this member's role in the cluster.
///
/// The replica thread writes the status of Raft, before it sends a message that depends on it. The apply
/// thread writes the applied index.
package final class MemberStatus: Sendable {
    /// The driver requests a stop that waits for the quorum, and the supervisor grants it.
    package enum StopStage: Sendable { case running, requested, granted }

    private struct State {
        var standing = EngineStatus()
        var faults: Set<Health.Fault> = []
        var stalemate = Stalemate()
        /// True while this member is the only one, and leads.
        var isSoleLeader = false
        /// The term whose first entry this member has applied as its leader.
        var termReached = Term(0)
        var leaderChanges: UInt64 = 0
        /// On a leader: the index up to which the log of each member equals its own.
        var progress: [MemberID: LogIndex] = [:]
        var stalledPeers: [MemberID] = []
        var checkpoint = LogIndex(0)
        var restoreIndex = LogIndex(0)
    }

    /// Protects the status of Raft. It is locked only for a copy.
    private let state = Mutex(State())
    /// Index of the last entry applied.
    private let applied = Atomic<UInt64>(0)
    private let durable = Atomic<UInt64>(0)
    private let replayed = Atomic<UInt64>(0)
    private let applyPaused = Atomic(false)
    private let readIndexLacking = Atomic(false)
    private let defragmenting = Atomic(false)
    private let lastSurvey = Mutex<VolumeSurvey?>(nil)
    /// The value of `allowsLocalReads`, written under the lock of `state`. Every request reads it.
    private let readsLocally = Atomic(false)
    private let unproved = Atomic(false)
    private let stopStage = Mutex(StopStage.running)

    /// The steps of the threads that may wait for the database's disk.
    package let paging = Activity()
    package let flush = Activity()
    /// The ticks of each event loop. Those of the first search for expired leases.
    package let loops: [Activity]

    package init(loopCount: Int = 1) { loops = (0..<loopCount).map { _ in Activity() } }

    /// Any thread may say whether the member has this fault. Returns whether that has changed.
    @discardableResult
    package func set(_ fault: Health.Fault, _ isPresent: Bool) -> Bool {
        state.withLock { state in
            defer { state.standing.health.fault = state.faults.min() }
            return isPresent ? state.faults.insert(fault).inserted : state.faults.remove(fault) != nil
        }
    }

    /// True until the state that a healing member has kept is found to be that of the cluster.
    package var isStateUnproved: Bool {
        get { unproved.load(ordering: .relaxed) }
        set { unproved.store(newValue, ordering: .relaxed) }
    }

    /// A member with an unproved state tells none, so that it gets a leader and can be compared with a
    /// majority.
    package func toldHistory(of membership: Membership) -> History? {
        isStateUnproved ? nil : membership.history
    }

    package var stop: StopStage {
        get { stopStage.withLock { $0 } }
        set { stopStage.withLock { $0 = newValue } }
    }

    func countHandover() { state.withLock { $0.standing.handoverCount += 1 } }

    package var standing: EngineStatus {
        var standing = state.withLock { $0.standing }
        (standing.applied, standing.durable) = (appliedIndex, durableIndex)
        return standing
    }

    /// As of the last tick at which the member was healing.
    package var stalemate: Stalemate { state.withLock { $0.stalemate } }

    func publish(_ stalemate: Stalemate) { state.withLock { $0.stalemate = stalemate } }

    /// How often the leader has changed.
    package var leaderChanges: UInt64 { state.withLock { $0.leaderChanges } }

    package var progress: [MemberID: LogIndex] { state.withLock { $0.progress } }

    package var appliedIndex: LogIndex { LogIndex(applied.load(ordering: .acquiring)) }

    /// The last committed entry that the WAL has. `appliedIndex` may be ahead of it, but no file may.
    package var durableIndex: LogIndex { LogIndex(durable.load(ordering: .acquiring)) }

    /// Has to be called when the replica has stopped and the WAL is closed, with all that it was given.
    package func walClosed() { publishDurable(standing.committed) }

    func publishDurable(_ index: LogIndex) { durable.store(index.rawValue, ordering: .releasing) }

    package var health: Health { state.withLock { $0.standing.health } }

    /// Returns the verdict with the faults that others have found.
    func publish(_ health: Health) -> Health {
        state.withLock { state in
            state.standing.health = health
            state.standing.health.fault = state.faults.min()
            return state.standing.health
        }
    }

    /// On a leader: the other members that do not count for a quorum by their own `Health`.
    package var stalledPeers: [MemberID] { state.withLock { $0.stalledPeers } }

    /// The last entry that was committed before this member got it, or before its start.
    var replayEnd: LogIndex {
        get { LogIndex(replayed.load(ordering: .relaxed)) }
        set { replayed.store(newValue.rawValue, ordering: .relaxed) }
    }

    /// Whether the next entries were committed before this member got them, or before its start.
    var isReplaying: Bool { appliedIndex < replayEnd }

    /// The last position that the WAL has recorded and the database has reached. Files up to there are
    /// spares. Nil while the member heals or installs a snapshot, because it may then need any of them.
    package var checkpoint: LogIndex? {
        state.withLock { state in
            let isWhole = state.standing.healing == nil && state.checkpoint >= state.restoreIndex
            return isWhole && !isStateUnproved ? state.checkpoint : nil
        }
    }

    func publish(checkpoint: LogIndex) { state.withLock { $0.checkpoint = checkpoint } }

    /// The last snapshot that was not made from the entries of this member's WAL.
    var foundation: LogIndex { state.withLock { $0.restoreIndex } }

    /// Has to be called before the WAL records a snapshot from the leader.
    func beginRestore(to index: LogIndex) { state.withLock { $0.restoreIndex = index } }

    package var isDefragmenting: Bool {
        get { defragmenting.load(ordering: .relaxed) }
        set { defragmenting.store(newValue, ordering: .relaxed) }
    }

    /// What the `VolumeWatch` has found last.
    package internal(set) var volume: VolumeSurvey? {
        get { lastSurvey.withLock { $0 } }
        set { lastSurvey.withLock { $0 = newValue } }
    }

    /// Whether entries wait for a backlog (`Backlogs`).
    var isApplyPaused: Bool {
        get { applyPaused.load(ordering: .relaxed) }
        set { applyPaused.store(newValue, ordering: .relaxed) }
    }

    /// `Replica.lacksReadIndex` at the last tick.
    package internal(set) var lacksReadIndex: Bool {
        get { readIndexLacking.load(ordering: .relaxed) }
        set { readIndexLacking.store(newValue, ordering: .relaxed) }
    }

    /// Whether a linearizable read may be answered at once, without asking the other members.
    ///
    /// A sole voter applies a write before it acknowledges it. So its state contains every acknowledged write
    /// after it has applied the first entry of its term, which follows everything that was acknowledged
    /// before. This becomes false before the member sends a vote or counts a second voter, so that no other
    /// leader can have acknowledged a write yet (Raft thesis §6.4).
    ///
    /// It is false beside a learner too. 1. The learner applies its promotion before the leader does. 2. It
    /// accepts a write, and answers it. 3. A read of the leader's state would not see that write.
    package var allowsLocalReads: Bool { readsLocally.load(ordering: .sequentiallyConsistent) }

    private func look(at state: State) {
        let allows = state.isSoleLeader && state.termReached == state.standing.term
        readsLocally.store(allows, ordering: .sequentiallyConsistent)
    }

    /// Publishes the status of Raft. `isAlone`: the cluster has no other member. True when the known leader
    /// has changed.
    func publish(_ status: Node.Status, isAlone: Bool, at now: MonotonicTime) -> Bool {
        state.withLock { state in
            let isChanged = state.standing.leader != status.leader
            if isChanged, status.leader != nil { state.leaderChanges += 1 }
            if isChanged { state.standing.leaderSince = status.leader == nil ? nil : now }
            if status.role != .leader { state.progress.removeAll() }
            state.standing.leader = status.leader
            state.standing.term = status.term
            state.standing.committed = status.committed
            publishDurable(status.durable)
            state.standing.hasOfferedLeadership = status.hasOfferedLeadership
            state.standing.healing = status.healing
            state.isSoleLeader = isAlone && status.isSoleVoter && status.role == .leader
            look(at: state)
            return isChanged
        }
    }

    /// Publishes how far the other members are, as their leader knows it.
    func publish(_ progress: [Node.MemberProgress]) {
        let matches = Dictionary(progress.map { ($0.id, $0.match) }, uniquingKeysWith: { $1 })
        let stalled = progress.filter(\.remarks.isDiskStalled).map(\.id)
        state.withLock { ($0.progress, $0.stalledPeers) = (matches, stalled) }
    }

    /// What this member can vouch for, for a call that has begun. Nil while it heals, and before Raft has
    /// told whether it does.
    package func asker(_ localID: MemberID) -> Asker? {
        let now = standing
        return now.leader != nil && now.healing == nil ? Asker(localID, in: now.term) : nil
    }

    /// Whether this member leads `term`.
    func leads(_ term: Term, localID: MemberID) -> Bool {
        state.withLock { $0.standing.leader == localID && $0.standing.term == term }
    }

    func publishApplied(_ index: LogIndex) { applied.store(index.rawValue, ordering: .releasing) }

    /// Has to be called when the empty first entry of `term` is applied. True when this member leads that
    /// term.
    func reached(_ term: Term, localID: MemberID) -> Bool {
        state.withLock { state in
            guard state.standing.leader == localID, state.standing.term == term else { return false }
            state.termReached = term
            look(at: state)
            return true
        }
    }
}
