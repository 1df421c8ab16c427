import Synchronization

/// The number of ticks that each event loop has had.
package final class LoopPulses: Sendable {
    private let counts: Mutex<[UInt64]>

    init(loops: Int) { counts = Mutex(Array(repeating: 0, count: loops)) }

    package var all: [UInt64] { counts.withLock { $0 } }

    /// Counts a tick of this loop, and returns the counts of all.
    func beat(loop: Int) -> [UInt64] {
        counts.withLock { counts in
            counts[loop] += 1
            return counts
        }
    }
}

/// For how long each event loop has not ticked, counted in looks at `LoopPulses`.
package struct LoopStandstills {
    private var seen: [(count: UInt64, looks: Int)] = []

    package init() {}

    package mutating func look(at counts: [UInt64]) {
        seen = counts.enumerated().map { loop, count in
            (count, loop < seen.count && seen[loop].count == count ? seen[loop].looks + 1 : 0)
        }
    }

    package func loops(lasting looks: Int) -> [Int] { seen.indices.filter { seen[$0].looks >= looks } }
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
    private var standstills = LoopStandstills()

    init(_ pulses: LoopPulses, loop: Int) {
        self.pulses = pulses
        self.loop = loop
    }

    /// The number of a loop that hangs.
    var hanging: Int? { standstills.loops(lasting: Self.ticksMax).first }

    func tick() { standstills.look(at: pulses.beat(loop: loop)) }
}
