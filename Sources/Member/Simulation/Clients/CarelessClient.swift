/// A client that begins many large calls or Puts at once while there are faults. Then it reads their answers,
/// or trickles, stalls, cancels or vanishes. It has no timeout, so the member has to end every call.
struct CarelessClient {
    private enum Habit: CaseIterable { case reads, trickles, stalls, cancels, vanishes }

    let number: Int
    private var workload: Workload
    private var chance: Chance
    private var habit = Habit.reads
    private var connection: ClientConnection?
    private var calls: [Call] = []
    private var neighbour: Call?

    init(number: Int, scenario: Scenario, chance: Chance) {
        self.number = number
        self.chance = chance
        workload = Workload(client: scenario.clients + number, scenario: scenario, chance: self.chance.fork())
    }

    var openCall: Call? { calls.first { !$0.isOver } }
    var openNeighbour: Call? { neighbour?.isOver == false ? neighbour : nil }

    /// Gives the last calls up if that is its habit, and begins new ones when they are over.
    mutating func act(in cluster: Cluster) {
        if habit == .cancels { for call in calls where chance.happens(500) { call.cancel() } }
        if habit == .vanishes { connection?.close() }
        if cluster.phase.isCalm { return }
        let pause = chance.skewed(10_000, cluster.scenario.wildTime / (cluster.scenario.isCrowded ? 10 : 4))
        cluster.queue.add(.carelessClientActs(number), at: cluster.now + pause)
        if let openCall { return callAsNeighbour(of: openCall, in: cluster) }
        connection?.close()
        connection = ClientConnection(
            to: chance.pick(cluster.members), from: "10.2.0.\(number)",
            window: chance.pick([64, 256, 1 << 20]))
        guard let connection else { return }
        habit = chance.pick(Habit.allCases)
        cluster.note("careless client \(number) \(habit)")
        switch habit {
        case .reads: break
        case .trickles: connection.trickle = chance.pick([100, 400])
        case .stalls, .cancels: connection.stall(for: chance.between(100_000, 4_000_000))
        case .vanishes: connection.stall(for: 2 * pause)
        }
        let onlyPuts = chance.happens(120)
        calls = (0...chance.below(habit == .reads ? 8 : 24)).map { [number] place in
            let operation = onlyPuts ? workload.anyPut() : workload.large(in: cluster)
            let call = Call(operation, by: "careless client \(number) call \(place)", in: cluster)
            call.isAlone = false
            call.send(over: connection) { _ in }
            return call
        }
    }

    /// Another client of the same member reads, or compacts the revisions that the unread answers need.
    private mutating func callAsNeighbour(of call: Call, in cluster: Cluster) {
        guard let member = call.connection?.member, openNeighbour == nil else { return }
        let operation: Operation =
            chance.happens(500)
            ? .compact(revision: cluster.referee.model.revision, isPhysical: chance.happens(500))
            : .range(.init(span: .init(first: 0, end: cluster.scenario.keys), isSerializable: true))
        neighbour = Call(operation, by: "neighbour \(number)", in: cluster)
        neighbour?.sendOnce(to: member, from: "10.4.0.\(number)")
    }
}
