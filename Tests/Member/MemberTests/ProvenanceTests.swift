import Raft
import Store
import Testing

@testable import Recovery
@testable import RunningMember
@testable import Supervision

/// The data is that of member 1 of three, and ends at index 50.
@Suite struct ProvenanceTests {
    private var data = Provenance(
        clusterID: 7, members: [1, 2, 3].map { MemberID($0) }, owner: MemberID(1), last: Self.entry(50))

    private static func entry(_ index: UInt64) -> EntryID { EntryID(term: Term(2), index: LogIndex(index)) }

    private func removals(of ids: UInt64..., behind index: UInt64) -> [MemberID: ForcedRemoval] {
        Dictionary(uniqueKeysWithValues: ids.map { (MemberID($0), ForcedRemoval(kept: Self.entry(index))) })
    }

    private func peer(listing ids: UInt64..., forced: [MemberID: ForcedRemoval] = [:]) -> PeerReport.Running {
        let members = ids.map { ClusterMember(id: MemberID($0), peerURLs: []) }
        var report = PeerReport.Running(clusterID: 7, members: members)
        (report.forcedRemovals, report.hasRemovedAsker) = (forced, !ids.contains(1))
        return report
    }

    private func removal(by peers: PeerReport.Running...) -> Removal {
        let responses = peers.enumerated().map { ("\($0)", PeerReport.running($1)) }
        return Removal(of: data, PeerReports(Dictionary(uniqueKeysWithValues: responses), for: data))
    }

    @Test func `a forced member covers the data that ends where it has gone on, or before`() {
        #expect(removal(by: peer(listing: 2, forced: removals(of: 1, 3, behind: 50))) == .covered)
        let laggard = peer(listing: 2, forced: removals(of: 1, 3, behind: 49))
        #expect(data.difference(to: laggard) == .forced(behind: Self.entry(49), sharesMember: true))
    }

    @Test func `a forced member that has never known this one is of another history`() {
        #expect(data.difference(to: peer(listing: 2, forced: removals(of: 3, 4, behind: 9))) != nil)
    }

    @Test mutating func `two forced members have diverged, wherever their WALs end`() {
        data.forcedRemovals = removals(of: 2, 3, behind: 40)
        #expect(data.difference(to: peer(listing: 2, forced: removals(of: 1, 3, behind: 90))) != nil)
    }

    @Test mutating func `those that a forced member has left behind cannot remove it`() {
        data.forcedRemovals = removals(of: 2, 3, behind: 40)
        #expect(removal(by: peer(listing: 2, 3)) == .unconfirmed)
        #expect(data.difference(to: peer(listing: 1, 2, 3)) == .leftBehind)
        // A member of etcd that has joined since tells no forced removals.
        #expect(data.difference(to: peer(listing: 1, 4)) == nil)
    }

    @Test mutating func `a forced start under etcd parts nobody who has its removals`() {
        let byEtcd = [MemberID(9): ForcedRemoval(kept: .zero)]
        #expect(removal(by: peer(listing: 2, 3, forced: byEtcd)) != .covered)
        data.removed = [MemberID(9)]
        #expect(removal(by: peer(listing: 2, 3, forced: byEtcd)) == .covered)
        data.forcedRemovals = byEtcd
        #expect(removal(by: peer(listing: 2, 3)) == .covered)
        #expect(removal(by: peer(listing: 2, 9)) == .unconfirmed)
        #expect(removal(by: peer(listing: 7, 8)) == .unconfirmed)
    }

    @Test func `the forced disk of a member that was replaced stops no cluster that runs`() {
        let old = peer(listing: 4, forced: removals(of: 1, 2, behind: 9))
        #expect(removal(by: old, peer(listing: 1, 2, 3)) == .unconfirmed)
        #expect(removal(by: old) != .unconfirmed)
    }
}
