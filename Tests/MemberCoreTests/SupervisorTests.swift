import MVCC
import Raft
import Store
import Testing

@testable import MemberCore

/// Member a leads a, b and c. The simulation drives the supervisor under a --members-file.
@Suite struct SupervisorTests {
    private var supervisor = Supervisor(
        electionTimeout: .seconds(1), keepUpTime: .seconds(1), freshOrigin: 77)
    private var state: Supervisor.MemberState
    private var now = Instant(nanoseconds: 0)
    /// Peers that are not named here run in the same cluster.
    private var responses: [String: PeerReport] = [:]
    private var probeCount = 0

    init() {
        state = Supervisor.MemberState(Membership(localID: MemberID(1), clusterID: 7), leader: MemberID(1))
        state.members = ["a", "b", "c"].enumerated().map { place, name in
            ClusterMember(id: MemberID(UInt64(place + 1)), peerURLs: ["url-" + name], name: name)
        }
        state.list = MemberList(peers: state.members.map(NamedPeer.init), checksum: nil)
        state.connected = [MemberID(2), MemberID(3)]
    }

    /// Lets time pass, responds to probes at once, and returns the other actions.
    private mutating func run(seconds: Int, isAsked: Bool = false) -> [Supervisor.Action] {
        var actions: [Supervisor.Action] = []
        for _ in 0..<seconds * 4 {
            now = now + .milliseconds(250)
            if isAsked { supervisor.handle(.asked, state, at: now, into: &actions) }
            supervisor.handle(.tick, state, at: now, into: &actions)
            guard case .probe(let urls) = actions.last else { continue }
            actions.removeLast()
            probeCount += 1
            let reports = Dictionary(urls.map { ($0, responses[$0] ?? running(state.history)) }) { $1 }
            supervisor.handle(.reports(reports), state, at: now, into: &actions)
        }
        supervisor.handle(.changed(refusal: nil), state, at: now, into: &actions)
        return actions
    }

    private func running(_ history: History?) -> PeerReport {
        var report = PeerReport.Running(clusterID: 7, members: state.members)
        report.history = history
        return .running(report)
    }

    private func claim(of id: UInt64, staysLearner: Bool = false) -> PeerReport {
        var report = PeerReport.Waiting(name: "c", ticket: 9, origin: nil)
        report.claim = PeerReport.Claim(member: MemberID(id), staysLearner: staysLearner)
        return .waiting(report)
    }

    private func addition(_ id: UInt64 = 9, becomesVoter: Bool = true) -> Supervisor.Action {
        .change(
            .add(
                ClusterMember(
                    id: MemberID(id), peerURLs: ["url-c"], isLearner: true, becomesVoter: becomesVoter)))
    }

    private mutating func removeC() { state.removed.append(state.members.removeLast().id) }

    @Test mutating func `a cluster that is whole is not probed`() {
        #expect(run(seconds: 60) == [])
        #expect(probeCount == 0)
    }

    @Test mutating func `a claimed member is removed, and then its successor is added without a list`() {
        state.list = nil
        responses["url-c"] = claim(of: 3)
        #expect(run(seconds: 2, isAsked: true) == [.change(.remove(MemberID(3)))])
        removeC()
        #expect(run(seconds: 2, isAsked: true) == [addition()])
    }

    @Test mutating func `the next leader ends a replacement, under an id that was never removed`() {
        removeC()
        state.removed.append(MemberID(9))
        responses["url-c"] = claim(of: 3, staysLearner: true)
        #expect(run(seconds: 2, isAsked: true) == [addition(9 | 1 << 56, becomesVoter: false)])
    }

    @Test mutating func `nobody is removed for a claim at the URL of another, or added by asking`() {
        responses["url-c"] = claim(of: 2)
        #expect(run(seconds: 2, isAsked: true) == [])
        removeC()
        responses["url-c"] = .waiting(PeerReport.Waiting(name: "c", ticket: 9, origin: nil))
        #expect(run(seconds: 2, isAsked: true) == [])
    }

    @Test mutating func `a history is named only when every member has said which name it has`() {
        state.history = History(lineage: .unknown, origin: 0)
        responses["url-c"] = running(nil)
        #expect(run(seconds: 10) == [])
        responses["url-c"] = running(History(lineage: .unknown, origin: 5))
        #expect(run(seconds: 10) == [.announce(origin: 5)])
        responses = [:]
        #expect(run(seconds: 10) == [.announce(origin: 77)])
    }

    @Test mutating func `a member without a leader names its peers until it has one`() {
        (state.leader, state.connected) = (nil, [MemberID(2)])
        responses["url-c"] = .silent(reason: "refused")
        _ = run(seconds: 2)
        #expect(supervisor.waits == [:])
        _ = run(seconds: 2)
        let text = "b, which has data but no leader (url-b); c, which does not answer (url-c: refused)"
        #expect(supervisor.waits == [.leader: text])
        state.leader = MemberID(2)
        _ = run(seconds: 1)
        #expect(supervisor.waits == [:])
    }
}
