import Testing

@testable import Server

@Suite struct HealingRoundsTests {
    private let same = MemberComparison.Result.same(revision: 7, isCurrent: true)
    private let other = MemberComparison.Result.different(what: "keys", revision: 7)

    private func verdicts(_ results: [[MemberComparison.Result]]) -> [HealingRounds.Verdict] {
        var rounds = HealingRounds()
        return results.map { rounds.judge($0, voterCount: 3) }
    }

    @Test func `a member serves after five rounds in a row without a result, and not before`() {
        let four = Array(repeating: [MemberComparison.Result.unknown, .unknown], count: 4)
        let found = verdicts(four + [[other, .unknown]] + four + [[]])
        #expect(found == Array(repeating: .undecided, count: 9) + [.incomparable])
    }

    @Test func `a state is given up only when a majority differs twice in a row`() {
        let found = verdicts([[other, other], [other, .unknown], [other, other], [other, other]])
        #expect(found == [.undecided, .undecided, .undecided, .outvoted(in: "keys")])
        #expect(verdicts([[other, other], [other, same]]) == [.undecided, .same])
    }
}
