import Raft
import Replication

/// A sequence of an operator's steps on three machines, of which machine 0 leads at first.
package struct DrillPlan: Sendable {
    /// How the members are started.
    enum Mode: CaseIterable { case new, auto, membersFile }

    enum Step: Equatable {
        case stop(Int)
        /// A leader ends without a transfer, so the others go on in a term that it does not know.
        case crash(Int)
        case start(Int)
        /// The machine gets an empty disk, and returns as the manual says.
        case wipe(Int)
        /// The machine starts with the disk that was last taken out of it.
        case bringOldDiskBack(Int)
        /// All are stopped, and this one is started with --force-new-cluster.
        case force(Int)
        /// All are stopped, and the others are restored and started.
        case restore(except: Int?)
        /// The machine is stopped, `etcdutl revert` makes its directory etcd's, and a start takes it over.
        case revert(Int)
        /// These two go by --members-file if there is one.
        case remove(Int)
        case add(Int)

        var machine: Int? {
            switch self {
            case .stop(let machine), .start(let machine), .wipe(let machine), .bringOldDiskBack(let machine),
                .crash(let machine), .force(let machine), .remove(let machine), .add(let machine),
                .revert(let machine):
                machine
            case .restore(let machine): machine
            }
        }
    }

    let mode: Mode
    var steps: [Step] = []

    /// The plans without a step, from which all others grow.
    package static let roots = Mode.allCases.map { DrillPlan(mode: $0) }

    package var text: String {
        let words = steps.map { step in
            guard case .restore(let leftOut) = step else { return "\(step)" }
            return leftOut.map { "restoreAllBut(\($0))" } ?? "restore"
        }
        return (["\(mode)"] + words).joined(separator: " ")
    }

    /// Runs the plan on a new cluster. Returns what went wrong, and the plans that are one step longer.
    package func run(trace: ((String) -> Void)? = nil) throws -> (violation: String?, longer: [DrillPlan]) {
        let drill = try Drill(mode, trace: Trace(trace))
        for step in steps { try drill.take(step) }
        // The two followers are alike until a step names one of them.
        let areAlike = !steps.contains { $0.machine == 1 }
        let next = drill.possibleSteps.filter { !(areAlike && $0.machine == 2) }
        try drill.end()
        return (drill.cluster.referee.violation, next.map { DrillPlan(mode: mode, steps: steps + [$0]) })
    }
}

extension Scenario {
    /// Three members without clients or faults, to which nothing happens but what a `Drill` does.
    static var drill: Scenario {
        var scenario = Scenario(seed: 3)
        (scenario.isDrill, scenario.incidents, scenario.voters, scenario.membersMax) = (true, [], 3, 3)
        (scenario.clients, scenario.watchers, scenario.isPreVoting) = (0, 0, true)
        (scenario.node, scenario.replica, scenario.snapshotCounts) = (.init(), .init(), [1_000])
        (scenario.snapshotTime, scenario.streamTime, scenario.delayMax) = (20_000, 100_000, 500)
        (scenario.syncTime, scenario.segmentSize) = (1_000, 8 << 10)
        return scenario
    }
}
