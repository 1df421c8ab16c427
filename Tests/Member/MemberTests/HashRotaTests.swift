import Raft
import Testing

@testable import Recovery
@testable import RunningMember
@testable import Store
@testable import Supervision

@Suite struct `The hashes of etcd that have no cause` {
    /// Member 1 runs this server, and 2 and 3 run etcd.
    private func state(leader: UInt64 = 1) -> MemberState {
        var state = SupervisorRig().state
        state.leader = MemberID(leader)
        for peer in state.others { state.programs[peer.id] = PeerProgram(isEtcd: true, version: .newest) }
        return state
    }

    /// Who is asked in which second of the day. The member starts anew in each of `starts`.
    private func asked(
        _ state: MemberState, during seconds: Range<Int64>, starts: Set<Int64> = [],
        writes: (Int64) -> Bool = { _ in false }
    ) -> [String] {
        var (rota, state) = (HashRota(), state)
        return seconds.compactMap { second in
            if starts.contains(second) { rota = HashRota() }
            if writes(second) { state.revisions.keys += 1 }
            state.timeOfDay = second
            let now = MonotonicTime(nanoseconds: 0) + .seconds(second)
            return rota.due(state, at: now).map { "\($0.rawValue) at \(second)" }
        }
    }

    @Test func `one member is asked in each period, in turns`() {
        #expect(asked(state(), during: 10..<1000) == ["3 at 300", "2 at 600", "3 at 900"])
    }

    @Test func `starts neither cause a hash nor put one off`() {
        let starts = Set(stride(from: Int64(17), to: 1000, by: 20))
        #expect(asked(state(), during: 10..<1000, starts: starts) == ["3 at 300", "2 at 600", "3 at 900"])
    }

    @Test func `the leader is asked only if it is the last member of etcd`() {
        var state = state(leader: 3)
        #expect(asked(state, during: 10..<700) == ["2 at 300", "2 at 600"])
        state.programs[MemberID(2)] = PeerProgram(isEtcd: false, version: .newest)
        #expect(asked(state, during: 10..<400) == ["3 at 300"])
    }

    @Test func `a hash waits for a pause of the writes and for a member that is away, but not for ever`() {
        #expect(asked(state(), during: 10..<400) { $0 < 312 } == ["3 at 312"])
        #expect(asked(state(), during: 10..<400) { _ in true } == ["3 at 330"])
        var lacking = state()
        lacking.connected.remove(MemberID(3))
        lacking.programs[MemberID(3)] = .some(nil)
        #expect(asked(lacking, during: 10..<400) == ["2 at 330"])
    }

    @Test(arguments: [(0, 300), (30, 300), (31, 600), (2048, 38_400), (8192, 153_600)] as [(Int64, Int64)])
    func `a larger store is hashed more rarely`(megabytes: Int64, seconds: Int64) {
        #expect(HashRota.periodSeconds(megabytes: megabytes) == seconds)
    }

    @Test func `a hash that is due is asked for once at any size, whatever comes of it`() {
        var schedule = ComparisonSchedule(at: MonotonicTime(nanoseconds: 0))
        schedule.isHashDue = true
        let hashes = (0..<600).filter { second in
            let now = MonotonicTime(nanoseconds: 0) + .seconds(second)
            guard schedule.begin(at: now, .init(), megabytes: 8000, isEtcd: true) else { return false }
            schedule.end(.silent, at: now)
            return !schedule.sparesHash
        }
        #expect(hashes == [0])
    }
}
