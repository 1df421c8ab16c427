import Logging
import Raft
import Time

/// Detects what keeps this member from the work of a leader: a write of the log that does not return, an
/// entry that is not applied, a search for expired leases that does not run. It is a part of the
/// `HealthJudge`. Only the lines of the log have real time.
struct StallWatch {
    /// The progress of the other threads, as seen at a tick.
    struct State {
        /// The write that the journal thread is working on.
        var write: WriteSequence?
        /// The last entry sent to the apply thread, and the last one that it has applied.
        var decided: LogIndex
        var applied: LogIndex
        /// It changes with each search for expired leases.
        var expiryPasses: UInt64
        var isLeading: Bool
        var isApplyPaused = false
        var isAlone = false
    }

    /// One kind of work, and for how long it has made no progress.
    private struct Wait {
        var mark: UInt64?
        var ticks: UInt64 = 0
        var since = MonotonicTime(nanoseconds: 0)
        var isReported = false
    }

    /// The longest of some stalls. It is forgotten when none of half its length has come for a while.
    private struct Longest {
        private(set) var ticks: UInt64 = 0
        private var ticksLeft: UInt64 = 0

        mutating func tick(present: UInt64, memory: UInt64) {
            if 2 * present > ticks {
                (ticks, ticksLeft) = (max(ticks, present), memory)
            } else if ticksLeft > 0 {
                ticksLeft -= 1
            } else {
                ticks = present
            }
        }
    }

    /// The election timeouts for which a stall is remembered, and after which pauses count as an overload.
    private static let memory: UInt64 = 15
    private static let overloadMin: UInt64 = 3
    /// A stall that the member had as the leader is remembered for longer, because the next compaction may
    /// bring it again, and Kubernetes compacts every five minutes. It counts as `leaderStallMax` election
    /// timeouts at most, so that a later leader which hangs for good does not wait long.
    private static let leaderMemory: UInt64 = 600
    private static let leaderStallMax: UInt64 = 4

    private let electionTicks: UInt64
    /// The ticks of five searches for expired leases. These have their own pace, so that a short election
    /// timeout may pass between two of them.
    private let expiryTicks: UInt64
    private let logger: Logger
    private var waits = Impediment.allCases.map { _ in Wait() }
    /// The impediment that the replica was told last.
    private var told: Impediment?
    /// Rises by two with each tick at which entries wait for a backlog, and falls by one with any other.
    private var overload: UInt64 = 0
    /// Both count an overload as a stall.
    private var worst = Longest()
    private var worstAsLeader = Longest()
    /// Whether the present stall was long enough for a hand-over while the member led.
    private var isLeaderStall = false

    /// The ticks for which the present write of the WAL has not returned.
    var walTicks: UInt64 { waits[Impediment.allCases.firstIndex(of: .disk) ?? 0].ticks }

    /// For `Remarks.stallTicks`.
    var recentTicks: UInt64 { max(worst.ticks, worstAsLeader.ticks) }

    init(electionTicks: UInt64, tick: Duration, logger: Logger) {
        expiryTicks = UInt64((MemberSettings.expiryInterval * 5 / tick).rounded(.up))
        self.electionTicks = electionTicks
        self.logger = logger
    }

    /// Compares the progress with that of the last tick. Returns an impediment that the replica has to be
    /// told, `.some(nil)` when there is none any more, and nil when nothing has changed.
    mutating func look(_ state: State, at now: MonotonicTime) -> Impediment?? {
        // A leader may stall for an election timeout, other members for half of it. An entry that takes long
        // to apply does so on every member; without the shorter limit the leadership would move from one to
        // the next for nothing.
        let limit = state.isLeading ? electionTicks : max(1, electionTicks / 2)
        var impediment: Impediment?
        for (place, kind) in Impediment.allCases.enumerated() {
            let mark: UInt64? =
                switch kind {
                case .disk: state.write?.rawValue
                case .apply: state.applied < state.decided ? state.applied.rawValue : nil
                case .expiry: state.expiryPasses
                }
            count(mark, at: place, kind, state, now)
            if impediment == nil, waits[place].ticks >= patience(with: kind, limit) { impediment = kind }
        }
        remember(state)
        if impediment == told { return nil }
        told = impediment
        return .some(impediment)
    }

    /// Whether entries have waited for a backlog for much of the last seconds. The count then begins anew.
    mutating func takeOverload() -> Bool {
        guard overload >= 2 * Self.overloadMin * electionTicks else { return false }
        overload = 0
        return true
    }

    private mutating func remember(_ state: State) {
        overload = state.isApplyPaused ? overload + 2 : overload - min(overload, 1)
        let least = max(1, electionTicks / 2)
        var ticks = overload / 2 >= least ? overload / 2 : 0
        for (kind, wait) in zip(Impediment.allCases, waits) where wait.ticks >= patience(with: kind, least) {
            ticks = max(ticks, wait.ticks)
        }
        worst.tick(present: ticks, memory: Self.memory * electionTicks)
        isLeaderStall = ticks >= electionTicks && (state.isLeading || isLeaderStall)
        worstAsLeader.tick(
            present: isLeaderStall ? min(ticks, Self.leaderStallMax * electionTicks) : 0,
            memory: Self.leaderMemory * electionTicks)
    }

    private func patience(with kind: Impediment, _ ticks: UInt64) -> UInt64 {
        kind == .expiry ? max(ticks, expiryTicks) : ticks
    }

    /// Counts the ticks for which `mark` has not changed. Nil means that there is no work.
    private mutating func count(
        _ mark: UInt64?, at place: Int, _ kind: Impediment, _ state: State, _ now: MonotonicTime
    ) {
        if let mark, mark == waits[place].mark {
            waits[place].ticks += 1
            if waits[place].ticks == patience(with: kind, electionTicks) {
                waits[place].isReported = true
                let consequence =
                    state.isAlone
                    ? "waits" : state.isLeading ? "another member is to lead" : "does not campaign"
                report(kind, now - waits[place].since, consequence)
            }
        } else {
            if waits[place].isReported { report(kind, now - waits[place].since, "goes on") }
            waits[place] = Wait(mark: mark, since: now)
        }
    }

    private func report(_ kind: Impediment, _ time: Duration, _ state: String) {
        logger.warning("\(Self.text(kind, time))", metadata: ["now": "\(state)"])
    }

    private static func text(_ kind: Impediment, _ time: Duration) -> String {
        let what =
            switch kind {
            case .disk: "disk"
            case .apply: "apply"
            case .expiry: "lease expiry"
            }
        return "\(what) stalled for \(time.inTenths) s"
    }

    /// What the replica was told last, with the time since it began.
    func present(at now: MonotonicTime) -> String? {
        guard let told, let place = Impediment.allCases.firstIndex(of: told) else { return nil }
        return Self.text(told, now - waits[place].since)
    }
}
