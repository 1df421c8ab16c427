import Raft
import Testing

@testable import Replication

/// Members that are behind the leader's memory, and members that cannot apply what they are sent.
@Suite struct CatchUpTests {
    private let third = MemberID(3)

    private func id(_ index: UInt64) -> EntryID { EntryID(term: Term(1), index: LogIndex(index)) }

    private func large(_ index: UInt64) -> Entry {
        Entry(id: id(index), data: [UInt8](repeating: 0, count: 1 << 20))
    }

    /// A leader with the entries 97 to 101 in memory. The third member has not answered yet.
    private func leader() throws -> Pair {
        var limits = Replica.Limits()
        (limits.catchUpEntries, limits.compactionStride) = (5, 1)
        var pair = try Pair(limits: limits, others: [Pair.other, third])
        pair.lead()
        pair.handle(.propose(Array(repeating: ProposedEntry(tag: 1, data: []), count: 100)))
        pair.hear(.appendAccepted(LogIndex(101)), term: 1)
        pair.effects.removeAll()
        return pair
    }

    private func sent(to member: MemberID, by pair: inout Pair) -> [Message.Payload] {
        defer { pair.effects.node.messages = [] }
        return pair.effects.node.messages.filter { $0.to == member }.map(\.payload)
    }

    private func takeRead(_ pair: inout Pair) throws -> LogRead {
        defer { pair.effects.node.logReads = [] }
        #expect(pair.effects.node.logReads.count == 1)
        return try #require(pair.effects.node.logReads.first)
    }

    @Test func `a member behind the memory gets entries from the WAL, and then from memory`() throws {
        var pair = try leader()
        pair.hear(.appendAccepted(LogIndex(1)), from: third, term: 1)
        let read = try takeRead(&pair)
        #expect(read.after == LogIndex(1) && read.through == id(96))
        // Heartbeats go on during the read, and their responses begin no other one.
        pair.handle(.tick)
        pair.hear(.heartbeatResponse(context: []), from: third, term: 1)
        #expect(sent(to: third, by: &pair).count == 1)
        #expect(pair.effects.node.logReads.isEmpty)
        pair.handle(.logRead(read, .entries((2...96).map { Entry(id: id($0), data: []) }, previous: id(1))))
        let indexes = sent(to: third, by: &pair).flatMap { payload -> [UInt64] in
            if case .append(let append) = payload { append.entries.map(\.index.rawValue) } else { [0] }
        }
        #expect(indexes == Array(2...101))
    }

    @Test func `a member that is probed is asked for its commit index without a read`() throws {
        var pair = try leader()
        pair.hear(.appendAccepted(LogIndex(9)), from: third, term: 1)
        let read = try takeRead(&pair)
        pair.handle(.unreachable(third))
        pair.handle(.logRead(read, .entries([large(10)], previous: id(9))))
        let question = Message.Append(previous: .zero, entries: [], commit: LogIndex(0))
        #expect(sent(to: third, by: &pair) == [.append(question)])
        #expect(pair.effects.node.logReads.isEmpty)
        pair.hear(.appendAccepted(LogIndex(7)), from: third, term: 1)
        #expect(try takeRead(&pair).after == LogIndex(9))
    }

    @Test func `a member gets a snapshot if the WAL lacks its entries, or if it has none`() throws {
        var pair = try leader()
        pair.hear(.appendAccepted(LogIndex(9)), from: third, term: 1)
        let read = try takeRead(&pair)
        pair.handle(.logRead(read, .missing(before: LogIndex(40))))
        #expect(pair.replica.progress[2].isInstallingSnapshot)
        #expect(pair.replica.forgotten == LogIndex(40))
        pair.hear(.appendAccepted(LogIndex(40)), from: third, term: 1)
        #expect(try takeRead(&pair).after == LogIndex(40))

        pair = try leader()
        pair.handle(.tick)
        pair.hear(.heartbeatResponse(context: []), from: third, term: 1)
        #expect(pair.replica.progress[2].isInstallingSnapshot)
    }

    @Test func `16 MiB from the WAL are under way, however many heartbeats are answered`() throws {
        var pair = try leader()
        pair.hear(.appendAccepted(LogIndex(1)), from: third, term: 1)
        var count = 0
        for _ in 0..<50 {
            if let read = pair.effects.node.logReads.popLast() {
                let after = read.after.rawValue
                pair.handle(.logRead(read, .entries([large(after + 1)], previous: id(after))))
                count += 1
            }
            pair.hear(.heartbeatResponse(context: []), from: third, term: 1)
        }
        #expect(count == 16)
        // They may all be lost.
        for _ in 0..<10 { pair.handle(.tick) }
        pair.hear(.heartbeatResponse(context: []), from: third, term: 1)
        #expect(try takeRead(&pair).after == LogIndex(17))
    }

    @Test func `a follower takes 96 MiB that it has not applied, and more when half of it is`() throws {
        var replica = try Pair().replica
        var effects = Replica.Effects()
        let data = large(1).data
        func offerAll() {
            for index in replica.status.last.rawValue + 1...300 {
                let append = Message.Append(
                    previous: index == 1 ? .zero : id(index - 1), entries: [Entry(id: id(index), data: data)],
                    commit: LogIndex(300))
                let message = Message(from: Pair.other, to: Pair.id, term: Term(1), payload: .append(append))
                replica.handle(.message(message), into: &effects)
            }
            replica.handle(.persisted(effects.node.write.sequence), into: &effects)
        }
        func apply(through last: UInt64) {
            for index in replica.status.applied.rawValue + 1...last {
                replica.handle(.applied(LogIndex(index)), into: &effects)
            }
        }
        offerAll()
        #expect(replica.status.last == LogIndex(96))
        apply(through: 40)
        offerAll()
        #expect(replica.status.last == LogIndex(96))
        apply(through: 50)
        offerAll()
        #expect(replica.status.last == LogIndex(146))
        #expect(replica.status.first >= LogIndex(50))
    }

    @Test func `proposals wait while a leader has not applied 64 MiB`() throws {
        var pair = try Pair()
        pair.lead()
        let data = large(1).data
        for _ in 0..<35 {
            pair.handle(.propose([ProposedEntry(tag: 1, data: data)]))
            pair.hear(.proposal([data]), term: 1)
        }
        #expect(pair.replica.status.last == LogIndex(65))
        pair.hear(.appendAccepted(LogIndex(65)), term: 1)
        #expect(pair.replica.status.last == LogIndex(71))
        #expect(pair.effects.refused.isEmpty)
    }

    @Test
    func `a silent member keeps its segments for an election timeout, and for minutes after a snapshot`()
        throws
    {
        for (snapshot, ticks) in [(nil, 11), (LogIndex(40), 3001)] {
            var pair = try leader()
            pair.hear(.appendAccepted(LogIndex(9)), from: third, term: 1)
            let node = Node.Settings(id: Pair.id, seed: 1)
            var claims = SegmentClaims(.init(node: node, snapshotCount: 10, lastSnapshot: LogIndex(90)))
            if let snapshot { claims.sendsSnapshot(at: snapshot, to: third) }
            var progress = pair.replica.progress
            #expect(claims.changed(by: progress) == [snapshot ?? LogIndex(9)])
            progress[2].isRecentlyActive = false
            var count = 0
            while claims.changed(by: progress) == nil, count < 5000 {
                claims.tick(progress, first: pair.replica.status.first)
                count += 1
            }
            #expect(count == ticks && claims.indexes.isEmpty)
        }
    }

    @Test func `a leader that steps down between two ticks keeps the entries behind a snapshot`() throws {
        let replica = try leader().replica
        let node = Node.Settings(id: Pair.id, seed: 1)
        var claims = SegmentClaims(.init(node: node, snapshotCount: 10, lastSnapshot: LogIndex(90)))
        claims.sendsSnapshot(at: LogIndex(40), to: third)
        claims.tick(replica.progress, first: replica.status.first)
        #expect(claims.changed(by: replica.progress) == [LogIndex(40)])
        #expect(claims.changed(by: []) == nil)
        for _ in 0..<100 { claims.tick([], first: replica.status.first) }
        #expect(claims.changed(by: []) == nil)
        claims.tick([], first: replica.status.first)
        #expect(claims.changed(by: []) == [])
    }
}
