import Raft
import Testing

@testable import Replication

/// What becomes of proposals whose leader is lost. The first byte of an entry is the id of its request.
@Suite struct LostProposalTests {
    private let old = Pair.other
    private let next = MemberID(3)

    /// A follower that has given the proposals 5 and 6 to the leader of term 1.
    private func follower(limits: Replica.Limits = Replica.Limits(), respectsTerms: Bool = true) throws
        -> Pair
    {
        var pair = try Pair(limits: limits, others: [old, next])
        pair.handle(.met(old, respectsTerms: respectsTerms))
        pair.follow()
        pair.handle(.propose([ProposedEntry(tag: 5, data: [5]), ProposedEntry(tag: 6, data: [6])]))
        #expect(pair.effects.node.messages.map(\.term) == [Term(respectsTerms ? 1 : 0)])
        pair.effects.removeAll()
        return pair
    }

    /// The leader of term 2 sends these entries of term 1 and its own first one. It commits all, or `commit`.
    private func succeed(_ pair: inout Pair, keeping kept: [[UInt8]], commit: Int? = nil) {
        let entries = (kept + [[]]).enumerated().map { place, data in
            Entry(
                id: EntryID(term: Term(data.isEmpty ? 2 : 1), index: LogIndex(UInt64(place + 1))), data: data)
        }
        let commit = LogIndex(UInt64(commit ?? entries.count))
        pair.hear(.append(.init(previous: .zero, entries: entries, commit: commit)), from: next, term: 2)
    }

    private func proposals(of pair: Pair) -> [Message] {
        pair.effects.node.messages.filter { if case .proposal = $0.payload { true } else { false } }
    }

    @Test func `lost proposals go to the next leader, bound to its term`() throws {
        var pair = try follower()
        succeed(&pair, keeping: [])
        let expected = Message(from: Pair.id, to: next, term: Term(2), payload: .proposal([[5], [6]]))
        #expect(proposals(of: pair) == [expected])
    }

    @Test func `one that the next leader has kept is not made again`() throws {
        var pair = try follower()
        succeed(&pair, keeping: [[9], [6]])
        #expect(proposals(of: pair).map(\.payload) == [.proposal([[5]])])
    }

    @Test func `none is made again before an entry of the next term is committed`() throws {
        var pair = try follower()
        succeed(&pair, keeping: [[9]], commit: 1)
        #expect(proposals(of: pair).isEmpty)
    }

    @Test func `none is made again that may be in a snapshot`() throws {
        var pair = try follower()
        let id = EntryID(term: Term(1), index: LogIndex(7))
        let configuration = ConfigurationState(voters: [Pair.id, old, next])
        pair.hear(.snapshot(SnapshotMetadata(id: id, configuration: configuration)), from: next, term: 2)
        pair.effects.removeAll()
        pair.handle(.applied(id.index))
        let first = Entry(id: EntryID(term: Term(2), index: LogIndex(8)), data: [])
        pair.hear(.append(.init(previous: id, entries: [first], commit: first.index)), from: next, term: 2)
        #expect(pair.replica.status.applied == first.index)
        #expect(proposals(of: pair).isEmpty)
    }

    @Test func `none is made again that its leader may send on`() throws {
        var pair = try follower(respectsTerms: false)
        succeed(&pair, keeping: [])
        #expect(proposals(of: pair).isEmpty)
    }

    @Test func `none is made again after the request timeout`() throws {
        var pair = try follower(limits: Replica.Limits(requestTimeout: .milliseconds(300)))
        for _ in 0..<3 { pair.handle(.tick) }
        succeed(&pair, keeping: [])
        #expect(proposals(of: pair).isEmpty)
    }

    @Test func `no more bytes are kept than the limit allows`() throws {
        var limits = Replica.Limits()
        limits.openBytesMax = 1
        var pair = try follower(limits: limits)
        succeed(&pair, keeping: [])
        #expect(proposals(of: pair).map(\.payload) == [.proposal([[5]])])
    }

    @Test func `a former leader makes its own lost proposals again, but not its decisions`() throws {
        var pair = try Pair(others: [old, next])
        pair.lead()
        pair.handle(.propose([ProposedEntry(tag: 5, data: [5])]))
        pair.handle(.proposeWhileLeading(Term(1), [ProposedEntry(tag: 6, data: [6])]))
        let first = Entry(id: EntryID(term: Term(2), index: LogIndex(2)), data: [])
        let previous = EntryID(term: Term(1), index: LogIndex(1))
        pair.hear(
            .append(.init(previous: previous, entries: [first], commit: first.index)), from: next, term: 2)
        #expect(proposals(of: pair).map(\.payload) == [.proposal([[5]])])
    }

    @Test func `a former leader sends on no proposal that is bound to its term`() throws {
        var pair = try Pair(others: [old, next])
        pair.lead()
        pair.handle(.transferLeadership(to: old))
        pair.hear(.proposal([[5]]), from: next, term: 1)
        pair.hear(.heartbeat(commit: LogIndex(0), context: []), term: 2)
        pair.hear(.proposal([[6]]), from: next, term: 1)
        #expect(proposals(of: pair).isEmpty)
    }

    @Test(arguments: [(10, 510), (100, 51), (1000, 6)] as [(Int, Int)])
    func `a proposal waits for a leader as long whatever the heartbeat is`(heartbeat: Int, ticks: Int) throws
    {
        var pair = try Pair(
            limits: Replica.Limits(tick: .milliseconds(heartbeat), requestTimeout: .milliseconds(5095)))
        pair.handle(.propose([ProposedEntry(tag: 5, data: [5])]))
        for _ in 1..<ticks { pair.handle(.tick) }
        #expect(pair.effects.refused.isEmpty)
        pair.handle(.tick)
        #expect(pair.effects.refused.map(\.tag) == [5])
    }
}
