import ArgumentParser
import Glibc
import Simulation

/// Runs every sequence of an operator's steps, the short ones first, and then drills with damage.
struct Exploration {
    /// Leaves out the drills that neither begin with this text nor lead to it.
    let prefix: String
    let traces: Bool

    /// For drills of one step. It grows with the square of their length.
    private static let damageDrillCount = 25

    /// Throws `ExitCode.failure` after the first length at which a drill fails.
    func run(stepsMax: Int) throws {
        let began = Stopwatch.now()
        var plans = DrillPlan.roots
        for length in stride(from: 0, through: stepsMax, by: 1) {
            let chosen = plans.filter { $0.text.hasPrefix(prefix) || prefix.hasPrefix($0.text + " ") }
            var hasFailed = false
            plans = try chosen.flatMap { plan in
                let (violation, longer) = try plan.run(
                    trace: traces && length == stepsMax ? { print($0) } : nil)
                if let violation {
                    print("drill \(plan.text) FAILS: \(violation)")
                    print("again: sim --drills \(length) --only '\(plan.text)' --trace")
                    fflush(nil)
                    hasFailed = true
                }
                return longer
            }
            if hasFailed { throw ExitCode.failure }
            print(
                "\(chosen.count) drills of \(length) steps pass after \(Int(Stopwatch.now() - began)) s"
            )
            fflush(nil)
        }
        try runDamageDrills(count: Self.damageDrillCount * stepsMax * stepsMax)
    }

    private func runDamageDrills(count: Int) throws {
        let seeds = stride(from: 1, through: UInt64(count), by: 1).filter {
            ["", "damage", "damage \($0)"].contains(prefix)
        }
        for seed in seeds {
            guard let violation = try Runs.damageDrill(seed: seed, trace: traces ? { print($0) } : nil) else {
                continue
            }
            print("drill damage \(seed) FAILS: \(violation)")
            print("again: sim --drills 9 --only 'damage \(seed)' --trace")
            throw ExitCode.failure
        }
        print("\(seeds.count) drills with damage pass")
    }
}
