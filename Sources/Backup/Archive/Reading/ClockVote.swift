import Raft

/// Decides from the clocks of several members which moment one history had at a time.
///
/// A member that lags applies entries late, so the one that was furthest counts. But a member whose clock is
/// slow seems to be furthest too. The difference is that a lag ends, and a wrong clock stays wrong.
struct ClockVote {
    /// The moment that one member had at the time, by its own clock.
    struct Reading {
        let stretch: Stretch
        let moment: Moment
    }

    private let time: Timestamp
    private var readings: [Reading] = []
    /// The moments between which the times of single members do not decide. These members have no vote.
    private(set) var undecided: [Moment] = []
    /// For each member that has lost the times of entries, the moments before and after those.
    private var untimed: [(from: Moment, to: Moment)] = []

    init(_ history: [Stretch], at time: Timestamp) {
        self.time = time
        for stretch in history {
            let moments = time == .latest ? [stretch.to] : stretch.moments(at: time)
            if moments.count == 1 {
                readings.append(Reading(stretch: stretch, moment: moments[0]))
            } else {
                undecided += moments
                if let last = moments.last, last.time > time { untimed.append((moments[0], last)) }
            }
        }
    }

    /// The readings of the moment that wins, the one written last first. Empty if nobody has a vote.
    func winners() throws(ArchiveError) -> [Reading] {
        let winners = try count()
        let wereAbsent = untimed.contains { span in winners.allSatisfy { wasAbsent($0, during: span) } }
        return wereAbsent ? [] : winners
    }

    /// Whether a member was down or behind, and so cannot tell the times that another one has lost.
    private func wasAbsent(_ reading: Reading, during span: (from: Moment, to: Moment)) -> Bool {
        guard reading.moment.index <= span.from.index else { return false }
        guard let next = reading.stretch.time(of: span.from.index + 1), next < span.to.time else {
            return true
        }
        guard reading.moment.index < span.from.index else { return false }
        return (reading.stretch.time(of: span.from.index) ?? next) - time > Limits.clockTolerance
    }

    private func count() throws(ArchiveError) -> [Reading] {
        var left = readings.sorted { ($0.moment.index, $0.moment.time) > ($1.moment.index, $1.moment.time) }
        while let furthest = left.first {
            let index = furthest.moment.index
            let winners = left.filter { $0.moment.index == index }
            let delays = left.dropFirst(winners.count).compactMap { other in
                delay(of: other, behind: furthest).map { (reading: other, delay: $0) }
            }
            let against = delays.filter { $0.delay > Limits.clockTolerance }.map(\.reading)
            let support = winners.count + delays.count - against.count
            let lasting = against.filter { other in
                isSlow(furthest, beside: other, at: min(furthest.stretch.to.index, other.stretch.to.index))
            }
            if support > against.count { return winners }
            if support == against.count, lasting.isEmpty { return winners }
            guard lasting.count(where: { isSlow(furthest, beside: $0, at: $0.moment.index) }) > support else {
                throw .uncertain(time, (against + winners).map(\.moment).distinct)
            }
            left.removeFirst(winners.count)
        }
        return []
    }

    /// How long after the time a member reached the furthest moment, or nil if its files do not tell.
    private func delay(of other: Reading, behind furthest: Reading) -> Duration? {
        if let reached = other.stretch.time(of: furthest.moment.index) { return reached - time }
        // Members write their files at different times, so its last one may end just before that moment.
        let end = other.stretch.to
        guard end.time - time > Limits.clockTolerance, let passed = furthest.stretch.time(of: end.index),
            furthest.moment.time - passed <= Limits.clockTolerance
        else { return nil }
        return end.time - time
    }

    private func isSlow(_ reading: Reading, beside other: Reading, at index: LogIndex) -> Bool {
        guard let own = reading.stretch.time(of: index), let others = other.stretch.time(of: index) else {
            return false
        }
        return others - own > Limits.clockTolerance
    }
}
