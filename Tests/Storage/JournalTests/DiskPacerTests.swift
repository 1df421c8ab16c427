import Testing

@testable import Journal

@Suite struct DiskPacerTests {
    private var pacer = DiskPacer()
    private var now = Duration.seconds(100)

    /// Runs a disk that does its requests in order. The log is synced every 10 ms, and a snapshot that a
    /// member waits for could be written at 250 MiB a second. Returns the snapshot's MiB a second, and the
    /// mean time of a sync.
    @discardableResult
    private mutating func run(diskRate: Int, syncTime: Duration = .milliseconds(1), hasSnapshot: Bool = true)
        -> (rate: Int, sync: Duration)
    {
        var (idle, stepDue, syncDue) = (now, now, now)
        var (steps, syncs, began) = (0, [Duration](), Duration?.none)
        for _ in 0..<20_000 {
            now += .milliseconds(1)
            if now >= syncDue, let began = began.take() {
                syncs.append(now - began)
                pacer.logSynced(bytes: 4096, in: now - began, at: now)
                syncDue = now + .milliseconds(10)
            } else if now >= syncDue {
                idle = max(idle, now)
                (began, syncDue) = (now, idle + syncTime)
            }
            guard hasSnapshot, now >= stepDue else { continue }
            steps += 1
            idle = max(idle, now) + .seconds(1) / (4 * diskRate)
            let written = pacer.wrote(256 << 10) ? idle : now
            stepDue = max(written, now + pacer.pause(of: .snapshot, .awaited, at: now))
        }
        return (steps / 80, syncs.reduce(.zero, +) / syncs.count)
    }

    @Test mutating func `a disk that has time left slows nothing down`() {
        run(diskRate: 500, hasSnapshot: false)
        #expect(run(diskRate: 500).rate == 250)
    }

    @Test mutating func `the log comes first on a slow disk, and the rest speeds up when it recovers`() {
        run(diskRate: 30, hasSnapshot: false)
        let slow = run(diskRate: 30)
        #expect((8...28).contains(slow.rate) && slow.sync < .milliseconds(5))
        #expect(run(diskRate: 500).rate > 200 && pacer.rate == nil)
    }

    @Test mutating func `a log that is slow for another reason starves nothing`() {
        run(diskRate: 500, hasSnapshot: false)
        #expect(run(diskRate: 500, syncTime: .milliseconds(30)).rate > 50 && pacer.rate == nil)
    }

    @Test mutating func `all work shares one rate, and none waits for more than a second`() {
        run(diskRate: 5, hasSnapshot: false)
        run(diskRate: 5)
        #expect(pacer.flushed(records: 0, compactedPages: 100_000, at: now) == .seconds(1))
        #expect(pacer.pause(afterScrubbing: 1, at: now) == .seconds(1))
        #expect(pacer.pauseAfterFreeing(stepsLeft: 1, at: now) == .seconds(1))
        #expect(pacer.pauseAfterFreeing(stepsLeft: 5000, at: now) == .milliseconds(2))
        #expect(pacer.flushed(records: 50, compactedPages: 50, at: now) == .zero)
    }

    @Test mutating func `a snapshot does not pay for a compaction that keeps pace with the writes`() {
        run(diskRate: 5, hasSnapshot: false)
        run(diskRate: 5)
        let before = pacer.pause(of: .snapshot, .awaited, at: now)
        #expect(pacer.flushed(records: 600, compactedPages: 2400, at: now) == .zero)
        #expect(pacer.pause(of: .snapshot, .awaited, at: now) == before)
    }

    @Test(arguments: [(DiskPacer.Urgency.routine, 45.0), (.pressing, 5), (.awaited, 0)])
    mutating func `work is stretched to its share of a core`(urgency: DiskPacer.Urgency, expected: Double) {
        let step = Duration.milliseconds(5)
        _ = pacer.pause(of: .snapshot, urgency, at: now)
        let pause = pacer.pause(of: .snapshot, urgency, processorTime: step, at: now + step)
        #expect((pause / .milliseconds(1)).rounded() == expected)
        #expect(pacer.pause(of: .snapshot, .awaited, at: now + step) == .zero)
    }

    @Test mutating func `short pauses are added up, and a long wait excuses only a short burst`() {
        let pauses = (0..<3).map { _ in pacer.pause(afterScrubbing: 2048, at: now) > .zero }
        #expect(pauses == [false, false, true])
        now += .seconds(60)
        #expect(pacer.pause(afterScrubbing: 0, at: now) == .zero)
        #expect(pacer.pause(afterScrubbing: 1 << 20, at: now) == .milliseconds(230))
    }

    @Test(arguments: [(0, 0, 32), (150, 150, 150), (200, 0, 32), (5, 200, 32), (40, 200, 80)])
    mutating func `a compaction keeps up with steady writes`(before: Int, records: Int, pages: Int) {
        _ = pacer.flushed(records: before, compactedPages: 0, at: now)
        #expect(pacer.compactionPages(beside: records) == pages)
    }

    @Test(arguments: [(15, 0), (16, 250), (32, 1000), (200, 4000)])
    mutating func `large entries wait longer the more the database lags`(lag: Int, expected: Int) {
        let lanes = (0..<2).map { WriteThrottle.Lane(loop: $0, of: 2, isLarge: true) }
        let pause = pacer.pause(afterProposing: 8 << 20, in: lanes[0], unflushedBytes: lag << 20, at: now)
        #expect(pause == .milliseconds(expected))
        #expect(pacer.pause(afterProposing: 0, in: lanes[1], unflushedBytes: lag << 20, at: now) == .zero)
    }

    @Test mutating func `removed files are freed faster than a busy log grows`() {
        for _ in 0..<3 {
            now += .milliseconds(100)
            pacer.logSynced(bytes: 25 << 20, in: .milliseconds(1), at: now)
        }
        #expect(pacer.pauseAfterFreeing(stepsLeft: 200, at: now) <= .milliseconds(1))
    }
}
