import Raft

/// The links between members. They say which are cut, and when a message arrives.
struct Network {
    private let scenario: Scenario
    private var chance: Chance
    /// [from][to]
    private var isCut: [[Bool]]
    /// [from][to]: when the last message arrives, where messages do not overtake each other.
    private var lastArrival: [[Moment]]
    /// The members whose links carry only one message in thirty.
    var trickling: [Int] = []

    init(_ scenario: Scenario, chance: Chance) {
        self.scenario = scenario
        self.chance = chance
        isCut = Array(
            repeating: Array(repeating: false, count: scenario.membersMax), count: scenario.membersMax)
        lastArrival = Array(
            repeating: Array(repeating: .start, count: scenario.membersMax), count: scenario.membersMax)
    }

    var isWhole: Bool { isCut.allSatisfy { !$0.contains(true) } }

    mutating func cut(from: Int, to: Int) { isCut[from][to] = true }

    mutating func isolate(_ member: Int) {
        for other in isCut.indices where other != member {
            isCut[member][other] = true
            isCut[other][member] = true
        }
    }

    /// Cuts all links between the members of `part` and the others, in both directions.
    mutating func split(_ part: [Int]) {
        for inside in part {
            for outside in isCut.indices where !part.contains(outside) {
                isCut[inside][outside] = true
                isCut[outside][inside] = true
            }
        }
    }

    mutating func heal() {
        trickling = []
        for from in isCut.indices { for to in isCut.indices { isCut[from][to] = false } }
    }

    func reaches(from: Int, to: Int) -> Bool { !isCut[from][to] }

    /// The time that every message between two members takes. In a distant run each pair has its own.
    func distance(_ one: Int, _ other: Int) -> UInt64 {
        guard scenario.isDistant else { return scenario.latency }
        var chance = Chance(seed: scenario.seed << 16 | UInt64(min(one, other) << 8 | max(one, other)))
        return one == other ? 0 : chance.between(20_000, 45_000)
    }

    /// The times at which copies of a message arrive. If there are none, the message is lost.
    ///
    /// Some messages arrive at most once: peers send them over streams, which repeat nothing, and a forwarded
    /// proposal that came twice would be two writes.
    mutating func arrivals(
        from: Int, to: Int, mayRepeat: Bool, isCalm: Bool, at now: Moment
    ) -> [Moment] {
        guard !isCut[from][to] else { return [] }
        if trickling.contains(from) || trickling.contains(to), chance.below(30) > 0 { return [] }
        let now = now + distance(from, to)
        if isCalm { return [now + (scenario.isDistant ? 0 : chance.between(scenario.delayMin, 500))] }
        if chance.happens(scenario.lossPermille) { return [] }
        var arrivals = [now + delay()]
        if scenario.isOrdered {
            arrivals[0] = max(arrivals[0], lastArrival[from][to])
            lastArrival[from][to] = arrivals[0]
        }
        if mayRepeat, chance.happens(scenario.duplicatePermille) { arrivals.append(now + delay()) }
        return arrivals
    }

    private mutating func delay() -> UInt64 {
        let late = chance.happens(scenario.latePermille) ? chance.between(0, scenario.lateMax) : 0
        return late + chance.skewed(scenario.delayMin, scenario.delayMax)
    }
}

extension Message.Payload {
    /// Whether the message may arrive twice.
    var mayRepeat: Bool {
        switch self {
        case .proposal, .configurationProposal: false
        default: true
        }
    }
}
