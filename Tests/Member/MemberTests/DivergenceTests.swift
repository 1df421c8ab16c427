import Raft
import Telemetry
import Testing

@testable import Recovery
@testable import RunningMember
@testable import Supervision

@Suite struct `The comparison of members` {
    private typealias Doubt = ComparisonSchedule.Doubt
    private let different = Comparison.Result.different(what: "keys", revision: 9)

    private func time(_ seconds: Int) -> MonotonicTime { MonotonicTime(nanoseconds: 0) + .seconds(seconds) }

    /// A schedule that has had these results, one in each minute.
    private func schedule(_ results: [Comparison.Result], doubts: UInt64 = 0) -> ComparisonSchedule {
        var schedule = ComparisonSchedule(at: time(0))
        for (minute, result) in results.enumerated() {
            let isDue = schedule.begin(at: time(minute * 60), Doubt(count: doubts), megabytes: 1)
            #expect(isDue)
            schedule.end(result, at: time(minute * 60))
        }
        return schedule
    }

    /// The seconds of ten minutes at which a store of 2 GB is hashed, if each hash has this result.
    private func hashes(_ doubt: Doubt, _ result: Comparison.Result) -> [Int] {
        var schedule = ComparisonSchedule(at: time(0))
        return (0..<600).filter { second in
            defer { schedule.end(result, at: time(second + 2)) }
            return schedule.begin(at: time(second), doubt, megabytes: 2000)
        }
    }

    @Test func `hashes a large store only after a doubtful entry, until the member has applied that`() {
        let doubt = Doubt(count: 1, revision: 5, time: time(0))
        #expect(hashes(Doubt(), .same(revision: 5, isCurrent: true)) == [])
        #expect(hashes(doubt, .same(revision: 5, isCurrent: true)) == [0])
        #expect(hashes(doubt, .same(revision: 6, isCurrent: false)) == [0])
        #expect(hashes(doubt, .same(revision: 5, isCurrent: false)) == [0, 22, 44, 66])
        #expect(hashes(doubt, different) == [0, 3])
    }

    @Test func `asks etcd for a hash only when there is a cause`() {
        /// What is compared, and in which second, if the comparisons have these results.
        func asked(megabytes: Int64, doubts: UInt64 = 0, _ results: Comparison.Result...) -> [String] {
            var (schedule, rest) = (ComparisonSchedule(at: time(0)), results[...])
            return (0..<600).compactMap { second in
                guard let result = rest.first,
                    schedule.begin(at: time(second), Doubt(count: doubts), megabytes: megabytes, isEtcd: true)
                else { return nil }
                rest.removeFirst()
                schedule.end(result, at: time(second))
                return "\(schedule.sparesHash ? "revisions" : "hash") \(second)"
            }
        }
        let same = Comparison.Result.same(revision: 9, isCurrent: true)
        #expect(asked(megabytes: 0, same, .unknown, same) == ["hash 0", "revisions 30", "revisions 60"])
        #expect(asked(megabytes: 1, .silent, same) == ["revisions 0", "revisions 30"])
        #expect(asked(megabytes: 257, doubts: 1, .silent, same) == ["hash 0", "hash 1"])
        #expect(asked(megabytes: 300, different, different, same) == ["revisions 0", "hash 1", "hash 301"])
    }

    @Test func `needs a difference twice, and keeps it while the member lags`() {
        let (early, late) = (
            Comparison.Result.same(revision: 8, isCurrent: false),
            Comparison.Result.same(revision: 9, isCurrent: false)
        )
        #expect(schedule([different, late, different]).difference == nil)
        #expect(schedule([different, .unknown, different, early]).difference != nil)
        #expect(schedule([different, different, late]).difference == nil)
    }

    @Test func `tells other voters from lag and from changes that are under way`() {
        typealias Stage = MemberListComparison.Stage
        func differs(theirs: Stage?, before: Stage?, now: Stage?) -> Bool {
            func list(_ stage: Stage?) -> [MemberID: Stage] { stage.map { [MemberID(1): $0] } ?? [:] }
            return !MemberListComparison(
                theirs: list(theirs), before: list(before), now: list(now), mistakesLearners: false
            ).voters.isEmpty
        }
        #expect(differs(theirs: .voter, before: nil, now: nil))
        #expect(differs(theirs: .voter, before: nil, now: .learner))
        #expect(differs(theirs: nil, before: .voter, now: .voter))
        #expect(differs(theirs: .voter, before: .removed, now: .removed))
        #expect(!differs(theirs: nil, before: nil, now: .voter))
        #expect(!differs(theirs: nil, before: .voter, now: .removed))
        #expect(!differs(theirs: .learner, before: .learner, now: .voter))
        #expect(!differs(theirs: .learner, before: nil, now: nil))
    }

    @Test func `keeps the majority, whoever has applied an entry rightly`() {
        func verdict(_ others: ComparisonSchedule...) -> [UInt64: ReplacementReason] {
            let schedules = Dictionary(uniqueKeysWithValues: zip([MemberID(2), MemberID(3)], others))
            let found = Divergence.verdict(schedules, local: MemberID(1), size: others.count + 1)
            return Dictionary(uniqueKeysWithValues: found.map { ($0.rawValue, $1) })
        }
        let equal = schedule([.same(revision: 9, isCurrent: true)])
        let (odd, explained) = (
            schedule([different, different]), schedule([different, different], doubts: 1)
        )
        #expect(verdict(equal, equal) == [:])
        #expect(verdict(explained, explained) == [1: .minority])
        #expect(verdict(equal, explained) == [3: .misapplied])
        #expect(verdict(odd, odd) == [1: .minority])
        #expect(verdict(equal, odd) == [3: .minority])
        #expect(verdict(odd) == [2: .undecided])
    }
}
