import Pacing
import Testing

/// A model of three voters under a flood. Rates are in MiB a second, and an election timeout has ten ticks.
@Suite struct ClusterPaceTests {
    private var pace = ClusterPace(PacingLimits(), electionTicks: 10)
    /// What each can flush; nil for one that does not respond.
    private var speeds: [Double?] = [60, 60, 60]
    private var offered = [20.0, 20, 20]
    private var written = [0.0, 0, 0]
    private var backlogs = [0.0, 0, 0]
    private var isLeftBehind = [false, false, false]

    /// Returns the rates of all clients together, for each tick.
    @discardableResult private mutating func run(seconds: Int) -> [Double] {
        (0..<10 * seconds).map { _ in
            written = offered.map { min($0, pace.memberRate / 0x1p20) }
            let rate = written.reduce(0, +)
            var reports: [ClusterPace.Report] = []
            for case (let place, let speed?) in speeds.enumerated() {
                backlogs[place] = max(0.1, backlogs[place] + (rate - speed) / 640)
                if backlogs[place] >= 0.75 { isLeftBehind[place] = true }
                reports.append(
                    ClusterPace.Report(
                        id: UInt64(place), backlog: backlogs[place], rate: written[place] * 0x1p20,
                        isLeftBehind: isLeftBehind[place]))
            }
            pace.tick(reports, quorum: 2, leader: 0)
            return rate
        }
    }

    init() { run(seconds: 5) }

    @Test(arguments: [29.0, 12, 0])
    mutating func `a slow voter slows no writer whom the majority serves at once`(speed: Double) {
        (speeds[2], offered) = (speed, [15, 15, 0])
        #expect(run(seconds: 60).allSatisfy { $0 == 30 })
        #expect(isLeftBehind[2])
    }

    @Test(arguments: [59.0, 45, 25, 0])
    mutating func `under a flood a voter is waited for if it is nearly equal, and else left behind`(
        speed: Double
    ) {
        offered = [40, 40, 40]
        run(seconds: 20)
        speeds[2] = speed
        let rates = run(seconds: 60)
        #expect(isLeftBehind[2] == (speed < 50))
        #expect(abs(rates.suffix(300).reduce(0, +) / 300 - (speed < 50 ? 60 : speed)) < 2)
    }

    @Test mutating func `a leader that is a little slower than its followers is waited for`() {
        speeds = [50, 100, 100]
        run(seconds: 60)
        #expect(!isLeftBehind[0])
    }

    @Test mutating func `a voter that the majority needs sets the pace`() {
        (speeds, offered) = ([60, 10, nil], [30, 30, 0])
        #expect(run(seconds: 30).suffix(50).allSatisfy { abs($0 - 10) < 1 })
    }

    @Test mutating func `a voter that returns slows nobody`() {
        (speeds[2], offered) = (nil, [30, 30, 0])
        run(seconds: 1)
        (speeds[2], backlogs[2]) = (60, 0.6)
        #expect(run(seconds: 20).allSatisfy { $0 == 60 })
    }

    @Test mutating func `what a light member leaves goes to the heavy ones`() {
        offered = [2, 100, 200]
        run(seconds: 20)
        #expect(written.map { $0.rounded() } == [2, 29, 29])
    }
}
