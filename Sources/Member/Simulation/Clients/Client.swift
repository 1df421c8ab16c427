/// A client that makes one call after the other, and repeats calls as etcd's Go client does
/// (`Workload.repetition`). When an answer does not come, the result of the call is unknown.
struct Client {
    let number: Int
    private let scenario: Scenario
    private var workload: Workload
    private var chance: Chance
    /// What the present call asks for, and when its first attempt began.
    private var call: (operation: Operation, began: Moment)?
    private var attempt: Call?
    private var connection: ClientConnection?
    private var calls = 0
    private var member = 0
    /// Calls that got an answer since the calm began.
    private(set) var answeredInCalm = 0

    /// The pause between two attempts.
    private static let backoff: UInt64 = 25_000

    init(number: Int, scenario: Scenario, chance: Chance) {
        self.number = number
        self.scenario = scenario
        self.chance = chance
        workload = Workload(client: number, scenario: scenario, chance: self.chance.fork())
        member = self.chance.below(scenario.voters)
    }

    /// Begins the next call, or the next attempt of the present one.
    mutating func act(in cluster: Cluster) -> Bool {
        guard attempt == nil, cluster.phase.hasWorkload else { return false }
        let operation = call?.operation ?? beginCall(in: cluster)
        while cluster.lasting?.isAvoided(member) == true { changeMember(in: cluster) }
        if connection?.isOpen != true || connection?.member.place != member {
            connection?.close()
            connection = ClientConnection(to: cluster.members[member], from: "10.1.0.\(number)")
            connection?.movesOn = number % 3 != 2
        }
        cluster.trace.event(cluster.now, 20, number, UInt64(calls))
        attempt = Call(operation, by: "client \(number)", in: cluster)
        attempt?.send(over: connection) { [unowned cluster, number] in
            cluster.clients[number].hear($0, in: cluster)
        }
        return true
    }

    private mutating func beginCall(in cluster: Cluster) -> Operation {
        calls += 1
        let operation = workload.next(in: cluster)
        // Another member may have lost its leadership without knowing it, and still take the lease for alive.
        if chance.happens(workload.isOfEndedLease(operation) ? 500 : 50) { changeMember(in: cluster) }
        call = (operation, cluster.now)
        return operation
    }

    mutating func restart(in cluster: Cluster) {
        if attempt != nil { cluster.queue.add(.clientActs(number), at: cluster.now) }
        attempt.take()?.cancel()
        call = nil
        workload.forget()
    }

    private mutating func changeMember(in cluster: Cluster) {
        let usable = cluster.members.filter { !$0.isRetired }.map(\.place)
        member = chance.pick(usable)
    }

    private mutating func hear(_ answer: Answer, in cluster: Cluster) {
        guard let call = call.take() else { return }
        attempt = nil
        if cluster.now - call.began <= scenario.callTimeout,
            let operation = workload.repetition(of: call.operation, after: answer)
        {
            changeMember(in: cluster)
            self.call = (operation, call.began)
            return cluster.queue.add(.clientActs(number), at: cluster.now + Client.backoff)
        }
        if let verdict = cluster.progress.verdict(on: answer, begunAt: call.began, in: cluster) {
            cluster.referee.fail("client \(number) \(verdict), for \(call.operation)")
        }
        cluster.delays.noteEnd(
            of: call.operation, begunAt: call.began, at: cluster.members[member], in: cluster)
        if scenario.lasting?.isLight(number) == true {
            cluster.lasting?.pace.lightCallEnded(after: cluster.now - call.began, at: member)
        }
        workload.finished(call.operation, answer)
        if [.unknown, .dropped, .unsent].contains(answer) || chance.happens(20) {
            changeMember(in: cluster)
        } else if cluster.phase == .calm {
            answeredInCalm += 1
        }
        // The calm only has to show that every client is answered. Faults are found before it.
        let isSeldom =
            (cluster.phase.isCalm && !scenario.isDistant) || scenario.lasting?.isLight(number) == true
        let rest = isSeldom ? max(400_000, scenario.thinkTime) : scenario.thinkTime
        let pause = answer == .dropped ? 50_000 : chance.skewed(100, rest)
        cluster.queue.add(.clientActs(number), at: cluster.now + pause)
    }

    /// Gives up a call that takes too long.
    func look(in cluster: Cluster) -> Bool {
        cluster.queue.add(.clientLooks(number), at: cluster.now + scenario.callTimeout / 6)
        guard let attempt, cluster.now - attempt.began > scenario.callTimeout else { return false }
        attempt.timeOut()
        return true
    }
}
