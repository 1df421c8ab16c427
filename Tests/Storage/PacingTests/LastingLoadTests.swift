import Pacing
import TestSupport
import Testing

/// Models of a member whose background work never ends, under the real pacer. Sizes are in MiB.
@Suite struct LastingLoadTests {
    private struct Outcome {
        /// The most that was written during one snapshot, in the second half of the run.
        var walMax = 0
        /// The same for the whole run.
        var walPeak = 0
        /// The least and the most that clients wrote in a second of that half.
        var rates = (min: Int.max, max: 0)
        var processorShare = 0.0
        var slowedShare = 0.0
    }

    private let clock = ManualClock()
    private let pacer: Pacer
    private var now: Duration { clock.now }

    init() { pacer = clock.makePacer() }

    /// Clients offer `offered` a second for four minutes. With a whole core, snapshots read `speed` a second.
    /// The first snapshot has `storeSize` to read, and each later one what was written during the last.
    private func run(offered: Double, speed: Double, storeSize: Int = 1, isAwaited: Bool = false) -> Outcome {
        var (outcome, snapshot) = (Outcome(), PacedSnapshot(pacer))
        let step = Duration.milliseconds(2)
        let (writeSize, readSize) = (Int(offered * 2097.152), Int(speed * 2097.152))
        var (left, written, second, steps) = (storeSize << 20, 0, 0, 0)
        var (writeDue, readDue) = (now, now)
        for tick in 1...120_000 {
            clock.now += step
            if now >= writeDue {
                writeDue = now + pacer.proposed(bytes: writeSize).pause
                pacer.applied(bytes: writeSize)
                (written, second) = (written + writeSize, second + writeSize)
            }
            if now >= readDue {
                if isAwaited { snapshot.hurry() }
                readDue = now + snapshot.pause(afterReading: readSize, .routine, processorTime: step)
                (left, steps) = (left - readSize, steps + 1)
            }
            outcome.walPeak = max(outcome.walPeak, written >> 20)
            if tick > 60_000 { outcome.walMax = max(outcome.walMax, written >> 20) }
            if left <= 0 {
                snapshot.end()
                snapshot = PacedSnapshot(pacer)
                (left, written) = (written, 0)
            }
            guard tick % 500 == 0 else { continue }
            if tick > 60_000 {
                outcome.rates = (min(outcome.rates.min, second >> 20), max(outcome.rates.max, second >> 20))
            }
            second = 0
        }
        outcome.processorShare = Double(steps) / 120_000
        outcome.slowedShare = pacer.slowedShare
        return outcome
    }

    @Test func `a quiet member gives a snapshot of a large store a tenth of a core`() {
        let outcome = run(offered: 0.05, speed: 200, storeSize: 8000)
        #expect(outcome.processorShare < 0.11 && outcome.slowedShare == 0)
    }

    @Test(arguments: [25.0, 60, 95])
    func `snapshots keep pace with writes that the machine can sustain, and none is slowed`(offered: Double) {
        let outcome = run(offered: offered, speed: 200, storeSize: 3000)
        #expect(outcome.walMax < 256)
        #expect(outcome.slowedShare < 0.001)
    }

    @Test func `no write is slowed for a snapshot that may be left out`() {
        #expect(run(offered: 300, speed: 80).slowedShare == 0)
        // It is given up long before, unless it hangs.
        #expect(pacer.workAtBound == .snapshot)
    }

    @Test func `faster writes are slowed evenly to what awaited snapshots can do`() {
        let outcome = run(offered: 300, speed: 80, isAwaited: true)
        #expect(outcome.walMax < 400)
        #expect(outcome.rates.min >= 50 && outcome.rates.max <= 130)
        #expect(outcome.slowedShare > 0.5)
    }

    @Test func `during a whole snapshot the WAL grows by little more than half of the store`() {
        #expect(run(offered: 300, speed: 200, storeSize: 3000, isAwaited: true).walPeak < 1500 + 300)
    }

    /// Clients offer 60 a second for two minutes, beside a compaction that deletes `speed` a second.
    @Test(arguments: [8, 30, 60])
    func `writes are slowed to what a compaction can delete`(speed: Int) {
        var (compaction, due, lastSecond) = (PacedCompaction(pacer), now, 0)
        for tick in 1...120_000 {
            clock.now += .milliseconds(1)
            let size = now >= due ? (60 << 20) / 1000 : 0
            if size > 0 {
                due = now + pacer.proposed(bytes: size).pause
            }
            _ = compaction.flushed((1, size), deleting: (1, (speed << 20) / 1000), onPages: 1, .onTime)
            if tick > 119_000 { lastSecond += size }
        }
        #expect(abs(lastSecond >> 20 - speed) <= 1 && pacer.backlog(of: .compaction) < 448 << 20)
        #expect((pacer.slowedShare == 0) == (speed == 60))
    }

    @Test func `a snapshot that is hurried gets further threads, and slows no write`() {
        let pacer = Pacer(PacingLimits(processors: 4)) { .zero }
        let (snapshot, work) = (PacedSnapshot(pacer), PacedWork(pacer, reducing: .snapshot))
        #expect(work.threads == 1)
        snapshot.hurry()
        #expect(work.threads == 4)
        #expect(pacer.proposed(bytes: 100 << 20).pause == .zero)
        snapshot.end()
        #expect(pacer.backlog(of: .snapshot) == 0)
    }

    @Test func `the backlog ends when no snapshot follows`() {
        var snapshot = PacedSnapshot(pacer)
        pacer.applied(bytes: 1000)
        _ = snapshot.pause(afterReading: 400, .routine, processorTime: .zero)
        snapshot.end()
        pacer.applied(bytes: 5000)
        clock.now += .seconds(1)
        #expect(pacer.backlog(of: .snapshot) == 800)
        clock.now += .seconds(1)
        #expect(pacer.backlog(of: .snapshot) == 0)
    }
}
