import Testing

@testable import Raft

/// Members that start with less than they have promised.
@Suite struct HealingTests {
    /// Starts a member again without its entries. With `Amnesia.everything` its term and vote are gone too.
    private func damage(_ id: UInt64, in cluster: inout Cluster, keepsPromises: Bool = false) {
        let place = cluster.place(id)
        cluster.sites[place].crash()
        let disk = cluster.sites[place].disk
        cluster.sites[place].disk.amnesia = keepsPromises ? .entries(through: disk.last) : .everything
        cluster.sites[place].disk.entries = []
        cluster.sites[place].disk.hardState.commit = LogIndex(0)
        if !keepsPromises { cluster.sites[place].disk.hardState = HardState(term: Term(1)) }
        cluster.start(id)
    }

    /// Member 1 leads, and "a" is committed by it and member 3 alone.
    private func withLaggard() -> Cluster {
        var cluster = Cluster.led(voters: 3)
        cluster.isolate(2)
        cluster.propose(1, "a")
        cluster.deliver()
        cluster.heal()
        return cluster
    }

    private func stage(_ id: UInt64, _ cluster: Cluster) -> HealingStage? { cluster.node(id).status.healing }

    @Test(arguments: [false, true])
    func `a member heals after a handover, sooner than an election timeout`(keepsPromises: Bool) {
        var cluster = Cluster.led(voters: 3)
        cluster.propose(1, "a")
        cluster.deliver()
        damage(3, in: &cluster, keepsPromises: keepsPromises)
        #expect(stage(3, cluster) != nil)
        cluster.pass(6)
        #expect(stage(3, cluster) == nil)
        #expect(cluster.texts(3) == ["a"])
        #expect(cluster.leaders == [2])
        #expect(cluster.term(2) == 2)
    }

    @Test(arguments: [false, true])
    func `it does not elect a member that lacks what it has lost`(keepsPromises: Bool) {
        var cluster = withLaggard()
        cluster.isolate(1)
        damage(3, in: &cluster, keepsPromises: keepsPromises)
        cluster.pass(100)
        #expect(cluster.leaders.isEmpty)
        #expect(stage(3, cluster) == (keepsPromises ? .leader : .answer(of: MemberID(1))))
        cluster.heal()
        cluster.pass(100)
        #expect(stage(3, cluster) == nil)
        for id: UInt64 in 1...3 { #expect(cluster.texts(id) == ["a"]) }
    }

    @Test func `two that know their promises elect the one that is whole`() {
        var cluster = withLaggard()
        damage(2, in: &cluster, keepsPromises: true)
        damage(3, in: &cluster, keepsPromises: true)
        cluster.pass(100)
        for id: UInt64 in 1...3 { #expect(cluster.texts(id) == ["a"] && stage(id, cluster) == nil) }
    }

    @Test func `two of three that may have promised anything wait`() {
        var cluster = withLaggard()
        damage(1, in: &cluster)
        damage(3, in: &cluster)
        cluster.pass(100)
        #expect(cluster.leaders.isEmpty)
        #expect(stage(1, cluster) == .leader)
    }

    /// Starts a member again with its whole log, which it believes to have lost its end.
    private func doubt(_ id: UInt64, in cluster: inout Cluster, isExhaustive: Bool = true) {
        let place = cluster.place(id)
        cluster.sites[place].crash()
        cluster.sites[place].disk.amnesia = .everything
        cluster.sites[place].disk.remains.isExhaustive = isExhaustive
        cluster.start(id)
    }

    @Test(arguments: [[1, 3], [1, 2], [1, 2, 3]] as [[UInt64]])
    func `a majority that heals goes on with the furthest log once every voter is heard`(ids: [UInt64]) {
        var cluster = withLaggard()
        for id in ids { doubt(id, in: &cluster) }
        cluster.isolate(1)
        cluster.pass(100)
        #expect(cluster.leaders.isEmpty)
        cluster.heal()
        cluster.pass(150)
        for id: UInt64 in 1...3 { #expect(cluster.texts(id) == ["a"] && stage(id, cluster) == nil) }
    }

    @Test func `it does not while one of them may have more than it can read`() {
        var cluster = withLaggard()
        doubt(1, in: &cluster, isExhaustive: false)
        doubt(3, in: &cluster)
        cluster.pass(150)
        #expect(cluster.leaders.isEmpty)
        #expect(cluster.node(1).stalemate.ends.count == 3)
    }

    @Test func `an append that is rejected below what was acknowledged waits for a heartbeat`() throws {
        let cluster = Cluster.led(voters: 3)
        var progress = try #require(cluster.node(1).roster.progress.last)
        progress.becomeProbe()
        let isNews = progress.reject(progress.match, hint: LogIndex(0))
        #expect(isNews && progress.isPaused)
    }

    @Test func `two of five heal side by side`() {
        var cluster = Cluster.led(voters: 5)
        cluster.propose(1, "a")
        cluster.deliver()
        damage(1, in: &cluster)
        damage(2, in: &cluster)
        cluster.pass(100)
        for id: UInt64 in 1...5 { #expect(cluster.texts(id) == ["a"] && stage(id, cluster) == nil) }
    }

    @Test func `it counts neither for a commit nor for a read while a voter is silent`() {
        var cluster = Cluster.led(voters: 5)
        cluster.isolate(5)
        damage(4, in: &cluster)
        cluster.pass(30)
        #expect(stage(4, cluster) == .answer(of: MemberID(5)))
        let leader = cluster.leaders[0]
        let committed = cluster.committed(leader)
        #expect(cluster.committed(4) == committed)
        cluster.isolate(leader == 3 ? 2 : 3)
        cluster.propose(leader, "b")
        cluster.read(leader, token: 7)
        cluster.pass(5)
        #expect(cluster.texts(4) == ["b"])
        #expect(cluster.committed(leader) == committed)
        #expect(cluster.sites[cluster.place(leader)].readable.isEmpty)
    }

    @Test func `a heartbeat does not commit what a deposed leader has sent it`() {
        var cluster = Cluster.led(voters: 3)
        damage(3, in: &cluster)
        let stale = Entry(id: EntryID(term: Term(1), index: LogIndex(1)), data: [1])
        let append = Message.Append(previous: .zero, entries: [stale], commit: LogIndex(0))
        cluster.hand(.append(append), from: 1, to: 3, term: 1)
        cluster.hand(.heartbeat(commit: LogIndex(1), context: []), from: 2, to: 3, term: 2)
        #expect(cluster.terms(3) == [1])
        #expect(cluster.committed(3) == 0)
    }

    @Test func `a learner heals beside a sole voter`() {
        var cluster = Cluster.led(voters: 1, learners: 1)
        cluster.propose(1, "a")
        cluster.deliver()
        damage(2, in: &cluster)
        cluster.pass(40)
        #expect(cluster.texts(2) == ["a"] && stage(2, cluster) == nil)
    }
}
