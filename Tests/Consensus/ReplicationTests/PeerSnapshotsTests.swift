import Raft
import Testing

@testable import Replication

@Suite struct PeerSnapshotsTests {
    private let two = MemberID(2)
    private let three = MemberID(3)

    /// Of a cluster of members 1, 2 and 3 unless said.
    private func file(_ index: UInt64, _ members: [UInt64] = [1, 2, 3]) -> SnapshotMetadata {
        SnapshotMetadata(
            id: EntryID(term: Term(1), index: LogIndex(index)),
            configuration: ConfigurationState(voters: members.map { MemberID($0) }))
    }

    private func want(_ member: MemberID, reaching: UInt64, named: UInt64 = 30) -> PeerSnapshots.Want {
        PeerSnapshots.Want(member: member, reaching: LogIndex(reaching), named: LogIndex(named))
    }

    @Test func `a member that asks for the same file again makes that file suspect`() {
        var peers = PeerSnapshots(newest: file(10))
        #expect(!peers.wasNewestGiven(to: two))
        _ = peers.take(want(two, reaching: 10))
        peers.sent(to: two)
        #expect(peers.wasNewestGiven(to: two))
        #expect(!peers.wasNewestGiven(to: three))
        _ = peers.recorded(file(20))
        #expect(!peers.wasNewestGiven(to: two))
    }

    @Test func `the newest file serves whoever it reaches, and is held until it is sent`() {
        var peers = PeerSnapshots(newest: file(10))
        #expect(peers.take(want(two, reaching: 10)) == file(10))
        #expect(peers.take(want(three, reaching: 4)) == file(10))
        #expect(!peers.isAwaited)
        peers.sent(to: two)
        #expect(peers.held == [file(10).id])
        peers.sent(to: three)
        #expect(peers.held.isEmpty)
    }

    @Test func `a member that needs a later state waits for the next file that reaches it`() {
        var peers = PeerSnapshots(newest: file(10))
        #expect(peers.take(want(two, reaching: 11)) == nil)
        #expect(peers.take(want(three, reaching: 20)) == nil)
        #expect(peers.recorded(file(15)) == .init(served: [two]))
        #expect(peers.held == [file(15).id] && peers.isAwaited)
        #expect(peers.recorded(file(20)) == .init(served: [three]))
        #expect(peers.held == [file(15).id, file(20).id] && !peers.isAwaited)
    }

    @Test func `a member that was added after the newest file waits for one that holds it`() {
        var peers = PeerSnapshots(newest: file(10, [1]))
        #expect(peers.take(want(two, reaching: 4, named: 11)) == nil)
        #expect(peers.recorded(file(10, [1])) == .init())
        #expect(peers.recorded(file(11, [1, 2])) == .init(served: [two]))
    }

    @Test func `a member that was removed meanwhile is refused`() {
        var peers = PeerSnapshots(newest: file(10, [1]))
        #expect(peers.take(want(two, reaching: 4, named: 11)) == nil)
        #expect(peers.recorded(file(12, [1])) == .init(refused: [two]))
        #expect(!peers.isAwaited && peers.held.isEmpty)
    }

    @Test func `an older file that is recorded late changes nothing`() {
        var peers = PeerSnapshots(newest: nil)
        #expect(peers.recorded(file(20)) == .init())
        #expect(peers.recorded(file(15)) == .init())
        #expect(peers.newest == file(20))
    }

    @Test func `who asks again gives up what it had, and is answered once`() {
        var peers = PeerSnapshots(newest: file(10))
        _ = peers.take(want(two, reaching: 1))
        #expect(peers.take(want(two, reaching: 11)) == nil)
        #expect(peers.held.isEmpty)
        #expect(peers.take(want(two, reaching: 12)) == nil)
        #expect(peers.failed() == [two])
        #expect(peers.failed() == [])
    }
}
