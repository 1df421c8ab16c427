import Simulation
import Testing

/// A handful of whole runs; `tools/test simulation` makes 200 with the release build.
@Suite struct SeedTests {
    @Test(arguments: [3, 4, 6, 9, 10, 11, 200_027, 200_097] as [UInt64])
    func `nothing goes wrong in a run`(seed: UInt64) throws {
        let report = try Runs.run(seed: seed)
        #expect(report.violation == nil, "\(report.text)")
        #expect(report.callsAnswered > 100, "\(report.text)")
        #expect(report.entries > 100, "\(report.text)")
        #expect(report.statesCompared > 10, "\(report.text)")
    }

    @Test func `a run is a function of its seed`() throws {
        let (first, again, other) = (try Runs.run(seed: 4), try Runs.run(seed: 4), try Runs.run(seed: 10))
        #expect(first.traceHash == again.traceHash)
        #expect(first.events == again.events)
        #expect(first.traceHash != other.traceHash)
    }

    @Test func `a run with users is a function of its seed, although their tokens are random`() throws {
        let (first, again) = (try Runs.run(seed: 25), try Runs.run(seed: 25))
        #expect(first.violation == nil, "\(first.text)")
        #expect(first.longPaths.contains(.userIsAllowed))
        #expect(first.traceHash == again.traceHash)
    }

    @Test func `a trace is text about the run and does not change it`() throws {
        var lines = 0
        let traced = try Runs.run(seed: 4) { _ in lines += 1 }
        #expect(lines > 1000)
        #expect(traced.traceHash == (try Runs.run(seed: 4)).traceHash)
    }
}

@Suite struct LongPathTests {
    /// Every fourth seed is crowded. Small events pass a full budget mostly in the others.
    @Test func `the runs take every long path of the services`() throws {
        var missing = Set(LongPath.allCases)
        // Seed 22 has a slow archive.
        // Seeds 110 and 182 have a lasting load, and a slow disk on the leader or on all members.
        for seed in [22, 110, 182] + (4...400 as ClosedRange<UInt64>).filter({ $0 % 4 < 2 })
        where !missing.isEmpty {
            missing.subtract(try Runs.run(seed: seed).longPaths)
        }
        #expect(missing == [])
    }
}
