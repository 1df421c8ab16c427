import Testing

@testable import Journal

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

    /// Clients offer `offered` a second for four minutes. With a whole core, snapshots read `speed` a second.
    /// The first snapshot has `storeSize` to read, and each later one what was written during the last.
    private func run(offered: Double, speed: Double, storeSize: Int = 1, isLarge: Bool = true) -> Outcome {
        var (pacer, outcome, now) = (DiskPacer(), Outcome(), Duration.seconds(100))
        let (lane, step) = (WriteThrottle.Lane(loop: 0, of: 1, isLarge: isLarge), Duration.milliseconds(2))
        let (writeSize, readSize) = (Int(offered * 2097.152), Int(speed * 2097.152))
        var (left, written, second, steps) = (storeSize << 20, 0, 0, 0)
        var (writeDue, readDue) = (now, now)
        pacer.snapshots.begin(at: now)
        for tick in 1...120_000 {
            now += step
            if now >= writeDue {
                writeDue = now + pacer.pause(afterProposing: writeSize, in: lane, unflushedBytes: 0, at: now)
                pacer.snapshots.logged(writeSize)
                (written, second) = (written + writeSize, second + writeSize)
            }
            if now >= readDue {
                pacer.snapshots.read(readSize)
                readDue =
                    now
                    + pacer.pause(of: .snapshot, .routine, logBytes: written, processorTime: step, at: now)
                (left, steps) = (left - readSize, steps + 1)
            }
            outcome.walPeak = max(outcome.walPeak, written >> 20)
            if tick > 60_000 { outcome.walMax = max(outcome.walMax, written >> 20) }
            if left <= 0 {
                pacer.snapshots.end(at: now)
                pacer.snapshots.begin(at: now)
                (left, written) = (written, 0)
            }
            guard tick % 500 == 0 else { continue }
            if tick > 60_000 {
                outcome.rates = (min(outcome.rates.min, second >> 20), max(outcome.rates.max, second >> 20))
            }
            second = 0
        }
        outcome.processorShare = Double(steps) / 120_000
        outcome.slowedShare = pacer.throttle.slowedShare(at: now)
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

    @Test(arguments: [true, false])
    func `faster writes are slowed evenly to what snapshots can do`(isLarge: Bool) {
        let outcome = run(offered: 300, speed: 80, isLarge: isLarge)
        #expect(outcome.walMax < 400)
        #expect(outcome.rates.min >= 50 && outcome.rates.max <= 130)
        #expect(outcome.slowedShare > 0.5)
    }

    @Test func `during a whole snapshot the WAL grows by little more than half of the store`() {
        #expect(run(offered: 300, speed: 200, storeSize: 3000).walPeak < 1500 + 300)
    }

    /// Clients offer 60 a second for two minutes, beside a compaction that deletes `speed` a second.
    @Test(arguments: [8, 30, 60])
    func `writes are slowed to what a compaction can delete`(speed: Int) {
        var (pacer, now, due, lastSecond) = (DiskPacer(), Duration.zero, Duration.zero, 0)
        let lane = WriteThrottle.Lane(loop: 0, of: 1, isLarge: false)
        for tick in 1...120_000 {
            now += .milliseconds(1)
            let size = now >= due ? (60 << 20) / 1000 : 0
            if size > 0 {
                due = now + pacer.pause(afterProposing: size, in: lane, unflushedBytes: 0, at: now)
            }
            pacer.compactionBacklog = max(0, pacer.compactionBacklog + size - (speed << 20) / 1000)
            if tick > 119_000 { lastSecond += size }
        }
        #expect(abs(lastSecond >> 20 - speed) <= 1 && pacer.compactionBacklog < 448 << 20)
        #expect((pacer.throttle.slowedShare(at: now) == 0) == (speed == 60))
    }

    @Test func `the backlog ends when no snapshot follows`() {
        var backlog = SnapshotBacklog()
        backlog.begin(at: .seconds(100))
        backlog.logged(1000)
        backlog.read(400)
        backlog.end(at: .seconds(101))
        backlog.logged(5000)
        #expect(backlog.size(at: .seconds(102)) == 800 && backlog.size(at: .seconds(104)) == 0)
    }
}
