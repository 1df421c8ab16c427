import Synchronization

/// The number of ticks that each event loop has had.
final class LoopPulses: Sendable {
    private let counts: Mutex<[UInt64]>

    init(loops: Int) { counts = Mutex(Array(repeating: 0, count: loops)) }

    /// Counts a tick of this loop, and returns the counts of all.
    func beat(loop: Int) -> [UInt64] {
        counts.withLock { counts in
            counts[loop] += 1
            return counts
        }
    }
}

/// Tells one event loop whether another one hangs. A probe is answered by any loop that runs, so it would
/// never notice that itself.
///
/// The time is counted in ticks of this loop. A clock would find the others late when the whole process was
/// paused.
final class LoopWatchdog {
    /// About three seconds.
    static let ticksMax = 30

    private let pulses: LoopPulses
    private let loop: Int
    /// For each loop its last count, and the ticks since that has changed.
    private var seen: [(count: UInt64, ticks: Int)] = []

    init(_ pulses: LoopPulses, loop: Int) {
        self.pulses = pulses
        self.loop = loop
    }

    /// The number of a loop that hangs.
    var hanging: Int? { seen.firstIndex { $0.ticks >= Self.ticksMax } }

    func tick() {
        seen = pulses.beat(loop: loop).enumerated().map { other, count in
            (count, other < seen.count && seen[other].count == count ? seen[other].ticks + 1 : 0)
        }
    }
}
