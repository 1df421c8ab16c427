import Invariants
import Synchronization

/// Keeps the background work of one member in step with its writes. All its threads share it.
///
/// Each kind of work reports its backlog. As that grows, three things happen in turn:
/// 1. The work gets a larger share of the machine (`PacedWork`, `PacedCompaction`).
/// 2. The writes of clients are slowed, in a cluster as its leader decides (`ClusterPace`).
/// 3. At its bound no entry is applied, whoever has written it. Raft then takes no more.
///
/// The pacer only computes pauses, and its callers make them.
package final class Pacer: Sendable {
    /// The work that the applied entries cause.
    package enum Work: Int, CaseIterable, Sendable {
        case flush, compaction, snapshot
    }

    /// How far one kind of work is behind.
    package struct Backlog: Sendable {
        package enum Course: Sendable {
            /// The work goes on, and reports every change of the size.
            case reported
            /// The work goes on, and whatever is applied adds to the size.
            case growing
            /// The work waits for something else. It would gain nothing if no entry were applied.
            case suspended
        }

        /// In bytes.
        package var size: Int
        var course: Course
        /// The time from which the backlog no longer counts, unless it is reported again.
        var expiry: Duration?
        /// Whether the work is given up rather than slowing the clients. Its bound still holds, in case it
        /// hangs.
        var isOptional = false

        package init(size: Int = 0, _ course: Course = .reported, until expiry: Duration? = nil) {
            (self.size, self.course, self.expiry) = (size, course, expiry)
        }

        func size(at now: Duration) -> Int { expiry.map { now >= $0 } == true ? 0 : size }

    }

    private struct State {
        var backlogs = Work.allCases.map { _ in Backlog() }
        var appliedBytes = 0
        var disk: DiskShare
        var meter: LoadMeter
        var gate = WriteGate()
    }

    /// `allCases` would allocate on the path of each write.
    private static let works = Work.allCases

    package let limits: PacingLimits
    private let clock: @Sendable () -> Duration
    private let state: Mutex<State>

    /// `clock` returns the time since any fixed moment, and never goes back.
    package init(_ limits: PacingLimits = PacingLimits(), clock: @escaping @Sendable () -> Duration) {
        self.limits = limits
        self.clock = clock
        state = Mutex(State(disk: DiskShare(limits), meter: LoadMeter(limits, at: clock())))
    }

    package var now: Duration { clock() }

    /// Changes a backlog. `change` runs under the pacer's lock, so of two threads that read the same counter
    /// in it, the later one prevails.
    package func report(_ work: Work, _ change: (inout Backlog) -> Void) {
        state.withLock { state in
            change(&state.backlogs[work.rawValue])
            invariant(state.backlogs[work.rawValue].size >= 0, "A backlog below zero was reported.")
        }
    }

    /// Has to be called with the size of all entries that are applied.
    package func applied(bytes: Int) {
        state.withLock { state in
            state.appliedBytes += bytes
            for place in state.backlogs.indices where state.backlogs[place].course == .growing {
                state.backlogs[place].size += bytes
            }
        }
    }

    package var appliedBytes: Int { state.withLock { $0.appliedBytes } }

    package func backlog(of work: Work) -> Int { state.withLock { $0.backlogs[work.rawValue] }.size(at: now) }

    /// The work whose backlog has reached its bound, if there is one.
    package var workAtBound: Work? {
        state.withLock { state in
            Self.works.first { work in
                let backlog = state.backlogs[work.rawValue]
                return backlog.size > limits.bound(of: work) && backlog.course != .suspended
                    && backlog.size(at: now) > 0
            }
        }
    }

    /// The largest backlog, as a share of its bound.
    package var backlog: Double { state.withLock { [now] in backlog(in: $0, at: now) } }

    private func backlog(in state: State, at now: Duration) -> Double {
        Self.works.reduce(0) {
            let backlog = state.backlogs[$1.rawValue]
            return backlog.isOptional
                ? $0 : max($0, Double(backlog.size(at: now)) / Double(limits.bound(of: $1)))
        }
    }

    /// Has to be called when an event loop has proposed its portion of entries. Returns how long the next
    /// ones wait, and the bytes of the next portion.
    package func proposed(bytes: Int) -> (pause: Duration, portion: Int) {
        state.withLock { [now] state in
            let rate = state.gate.toldRate ?? limits.writeRate(at: backlog(in: state, at: now))
            let (pause, portion) = state.gate.pass(bytes, rate: rate, at: now)
            return (pause, max(portion, limits.portionMin))
        }
    }

    /// The sum of all portions so far.
    package var proposedBytes: Int { state.withLock { $0.gate.passedBytes } }

    /// Sets the rate that the leader allows this member's clients. With nil its own backlog decides.
    package func follow(rate: Double?) { state.withLock { $0.gate.toldRate = rate } }

    /// Counts a pause before entries are applied towards `slowedShare`.
    package func entriesWait(for pause: Duration) {
        state.withLock { [now] in $0.gate.countPause(until: now + pause, at: now) }
    }

    /// The share of about the last minute in which writes have waited.
    package var slowedShare: Double { state.withLock { [now] in $0.gate.slowedShare(at: now) } }

    package var load: WriteLoad {
        state.withLock { [now] state in
            let isStrained =
                state.gate.slowedShare(at: now) >= 0.02 || state.disk.syncTime >= .milliseconds(20)
            return state.meter.measure(appliedBytes: state.appliedBytes, isStrained: isStrained, at: now)
        }
    }

    /// Has to be called after each sync of the WAL, with the bytes and the time of its writes included.
    package func walSynced(bytes: Int, in time: Duration) {
        state.withLock { [now] in $0.disk.walSynced(bytes: bytes, in: time, at: now) }
    }

    /// Counts bytes that were sent to the disk beside the WAL. Returns whether their file has to be synced
    /// now, which is never so while the WAL is synced often.
    package func wrote(_ bytes: Int) -> Bool { state.withLock { $0.disk.wrote(bytes) } }

    /// How long background work has to leave the disk to the WAL. `cost` is what its last step has taken of
    /// the disk, in bytes that `wrote` has not counted.
    package func pauseForDisk(cost: Int = 0) -> Duration {
        state.withLock { [now] in $0.disk.pause(cost: cost, at: now) }
    }
}
