import Testing

@testable import Recovery
@testable import RunningMember
@testable import Supervision

@Suite struct HealingRoundsTests {
    private let same = Comparison.Result.same(revision: 7, isCurrent: true)
    private let other = Comparison.Result.different(what: "keys", revision: 7)

    private func verdicts(_ results: [[Comparison.Result]]) -> [HealingRounds.Verdict] {
        var rounds = HealingRounds()
        return results.map { rounds.judge($0, voterCount: 3, at: MonotonicTime(nanoseconds: 0)) }
    }

    @Test func `a member serves after five rounds whose responses prove nothing, and not before`() {
        let four = Array(repeating: [Comparison.Result.unknown, .unknown], count: 4)
        let found = verdicts(four + [[other, .unknown]] + four + [[], [.silent], [.unknown]])
        #expect(found == Array(repeating: .undecided, count: 11) + [.incomparable])
    }

    @Test func `a state is given up only when a majority differs twice in a row`() {
        let found = verdicts([[other, other], [other, .unknown], [other, other], [other, other]])
        #expect(found == [.undecided, .undecided, .undecided, .outvoted(in: "keys")])
        #expect(verdicts([[other, other], [other, same]]) == [.undecided, .same])
    }
}
