import Pacing
import TestSupport
import Testing

@Suite struct PacerTests {
    private let clock = ManualClock()
    private let pacer: Pacer
    private var now: Duration { clock.now }

    init() { pacer = clock.makePacer() }

    /// Runs a disk that does its requests in order. The log is synced every 10 ms, and a snapshot that a
    /// member waits for could be written at 250 MiB a second. Returns the snapshot's MiB a second, and the
    /// mean time of a sync.
    @discardableResult
    private func run(diskRate: Int, syncTime: Duration = .milliseconds(1), hasSnapshot: Bool = true)
        -> (rate: Int, sync: Duration)
    {
        var (idle, stepDue, syncDue) = (now, now, now)
        var (steps, syncs, began) = (0, [Duration](), Duration?.none)
        for _ in 0..<20_000 {
            clock.now += .milliseconds(1)
            if now >= syncDue, let began = began.take() {
                syncs.append(now - began)
                pacer.walSynced(bytes: 4096, in: now - began)
                syncDue = now + .milliseconds(10)
            } else if now >= syncDue {
                idle = max(idle, now)
                (began, syncDue) = (now, idle + syncTime)
            }
            guard hasSnapshot, now >= stepDue else { continue }
            steps += 1
            idle = max(idle, now) + .seconds(1) / (4 * diskRate)
            let written = pacer.wrote(256 << 10) ? idle : now
            stepDue = max(written, now + pacer.pauseForDisk())
        }
        return (steps / 80, syncs.reduce(.zero, +) / syncs.count)
    }

    @Test func `a disk that has time left slows nothing down`() {
        run(diskRate: 500, hasSnapshot: false)
        #expect(run(diskRate: 500).rate == 250)
    }

    @Test func `the log comes first on a slow disk, and the rest speeds up when it recovers`() {
        run(diskRate: 30, hasSnapshot: false)
        let slow = run(diskRate: 30)
        #expect((8...28).contains(slow.rate) && slow.sync < .milliseconds(5))
        #expect(run(diskRate: 500).rate > 200 && pacer.pauseForDisk(cost: 1 << 30) == .zero)
    }

    @Test func `a log that is slow for another reason starves nothing`() {
        run(diskRate: 500, hasSnapshot: false)
        #expect(
            run(diskRate: 500, syncTime: .milliseconds(30)).rate > 50
                && pacer.pauseForDisk(cost: 1 << 30) == .zero)
    }

    @Test func `all work shares one rate, and none waits for more than a second`() {
        run(diskRate: 5, hasSnapshot: false)
        run(diskRate: 5)
        var (compaction, work) = (PacedCompaction(pacer), PacedWork(pacer))
        #expect(compaction.flushed((0, 0), deleting: (0, 0), onPages: 100_000, .onTime) == .seconds(1))
        #expect(work.pause(toLast: .zero, cost: 1) == .seconds(1))
        #expect(compaction.flushed((50, 0), deleting: (0, 0), onPages: 50, .onTime) == .zero)
    }

    @Test func `a snapshot does not pay for a compaction that keeps pace with the writes`() {
        run(diskRate: 5, hasSnapshot: false)
        run(diskRate: 5)
        var compaction = PacedCompaction(pacer)
        let before = pacer.pauseForDisk()
        #expect(compaction.flushed((600, 0), deleting: (0, 0), onPages: 2400, .onTime) == .zero)
        #expect(pacer.pauseForDisk() == before)
    }

    @Test(arguments: [
        (0.9, 1, WriteLoad.light), (1.1, 1, .busy), (11, 1, .busy), (13, 1, .heavy), (3, 30, .busy),
        (5, 30, .heavy),
    ])
    func `a load begins at its rate, and ends at half of it`(
        mebibytes: Double, syncTime: Int, load: WriteLoad
    ) {
        func write(_ rate: Double) -> WriteLoad {
            clock.now += .seconds(2)
            pacer.walSynced(bytes: 0, in: .milliseconds(syncTime))
            pacer.applied(bytes: Int(2 * rate * 1_048_576))
            return pacer.load
        }
        #expect(write(mebibytes) == load)
        #expect(write(mebibytes * 0.6) == load)
        #expect(write(mebibytes * 0.03) == .light)
    }

    @Test(arguments: [
        (PacedWork.Urgency.routine, 0, 45.0), (.pressing, 0, 5), (.awaited, 0, 0), (.routine, 24, 15),
        (.pressing, 60, 3), (.routine, 96, 0),
    ])
    func `work is stretched to its share of a core, which grows with the WAL that is kept for it`(
        urgency: PacedWork.Urgency, mebibytes: Int, expected: Double
    ) {
        var work = PacedWork(pacer)
        pacer.applied(bytes: mebibytes << 20)
        clock.now += .milliseconds(5)
        let pause = work.pause(urgency, processorTime: .milliseconds(5))
        #expect((pause / .milliseconds(1)).rounded() == expected)
        #expect(work.pause(.awaited, processorTime: .zero) == .zero)
    }

    @Test func `short pauses are added up, and a long wait excuses only a short burst`() {
        var work = PacedWork(pacer)
        let pauses = (0..<3).map { _ in work.pause(toLast: .microseconds(400), cost: 0) > .zero }
        #expect(pauses == [false, false, true])
        clock.now += .seconds(60)
        #expect(work.pause(toLast: .zero, cost: 0) == .zero)
        #expect(work.pause(toLast: .milliseconds(250), cost: 0) == .milliseconds(230))
    }

    @Test(arguments: [(0, 0, 32), (150, 150, 150), (200, 0, 32), (5, 200, 32), (40, 200, 80)])
    func `a compaction keeps up with steady writes`(before: Int, records: Int, pages: Int) {
        var compaction = PacedCompaction(pacer)
        _ = compaction.flushed((before, 0), deleting: (0, 0), onPages: 0, .done)
        #expect(compaction.share(beside: (records, 0), .onTime).pages == pages)
    }

    @Test(arguments: [(15, 0), (16, 125), (32, 1000), (200, 8000)])
    func `entries wait longer the more the database lags`(lag: Int, expected: Int) {
        clock.now += .seconds(1)
        pacer.report(.flush) { $0.size = lag << 20 }
        let first = pacer.proposed(bytes: 32 << 20).pause
        #expect(pacer.proposed(bytes: 32 << 20).pause - first == .milliseconds(expected))
    }

    @Test func `the pace of a leader replaces that of the own backlog`() {
        pacer.report(.flush) { $0.size = 60 << 20 }
        pacer.follow(rate: .infinity)
        #expect(pacer.proposed(bytes: 4 << 20).pause == .zero)
        pacer.follow(rate: nil)
        #expect(pacer.proposed(bytes: 4 << 20).pause > .milliseconds(900))
    }

    @Test(arguments: Pacer.Work.allCases)
    func `clients have the lowest rate at a bound, and beyond it entries wait for work that goes on`(
        work: Pacer.Work
    ) {
        let bound = pacer.limits.bound(of: work)
        pacer.report(work) { $0 = Pacer.Backlog(size: bound, .growing, until: now + .seconds(1)) }
        #expect((.milliseconds(980) ... .seconds(1)).contains(pacer.proposed(bytes: 4 << 20).pause))
        #expect(pacer.workAtBound == nil)
        pacer.applied(bytes: 1)
        #expect(pacer.workAtBound == work)
        clock.now += .seconds(1)
        #expect(pacer.workAtBound == nil)
        pacer.report(work) { $0 = Pacer.Backlog(size: 2 * bound, .suspended) }
        #expect(pacer.workAtBound == nil)
    }
}
