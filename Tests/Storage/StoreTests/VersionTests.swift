import Raft
import Testing

@testable import Store

@Suite struct VersionTests {
    private let ours = PeerProgram(isEtcd: false, version: ClusterVersion(major: 3, minor: 7, patch: 1))

    private func etcd(_ minor: Int) -> PeerProgram {
        PeerProgram(isEtcd: true, version: ClusterVersion(major: 3, minor: minor, patch: 9))
    }

    private func cluster(_ version: String?, downgradeTo target: String = "") -> Membership {
        let membership = Membership(localID: MemberID(1), clusterID: 1)
        membership.restore(
            members: [], removed: [], clusterVersion: version.flatMap { ClusterVersion($0) },
            downgrade: DowngradeTarget(enabled: !target.isEmpty, version: target))
        return membership
    }

    private func step(
        _ membership: Membership, _ poll: VersionSteering.Poll, _ programs: [PeerProgram?] = []
    ) -> VersionSteering.Step? {
        var steering = VersionSteering()
        return steering.next(membership, poll: poll, programs: programs)
    }

    @Test(arguments: [("", "3.7.5"), ("3.0.0", "3.7.5"), ("3.3.0", "3.3.27"), ("3.5.0", "3.5.37")])
    func `a member tells the last release of the cluster's version`(version: String, told: String) {
        #expect(cluster(version).toldVersion.text == told)
    }

    @Test func `the first version is the lowest of all members, and a decided one stays`() {
        #expect(step(cluster(nil), .incomplete) == .set(Compatibility.provisionalVersion))
        #expect(step(cluster("3.0.0"), .incomplete) == nil)
        #expect(step(cluster("3.0.0"), .told(.v3_5 ... .v3_7)) == .set(.v3_5))
        #expect(step(cluster("3.1.0"), .told(.v3_7 ... .v3_7)) == nil)
        #expect(step(cluster("3.5.0"), .told(.v3_7 ... .v3_7)) == nil)
    }

    @Test func `a downgrade lowers the version, and ends when all members tell it`() {
        let (before, after) = (cluster("3.7.0", downgradeTo: "3.6.0"), cluster("3.6.0", downgradeTo: "3.6.0"))
        #expect(step(before, .incomplete) == nil)
        #expect(step(before, .told(.v3_7 ... .v3_7), [etcd(7)]) == .set(.v3_6))
        #expect(step(after, .told(.v3_6 ... .v3_7)) == nil)
        #expect(step(after, .told(.v3_6 ... .v3_6)) == .endDowngrade)
    }

    @Test func `the version is not lowered beside etcd 3.5`() {
        let membership = cluster("3.5.0", downgradeTo: "3.4.0")
        #expect(step(membership, .told(.v3_5 ... .v3_5), [ours, etcd(5)]) == nil)
        #expect(step(membership, .told(.v3_5 ... .v3_5), [ours, ours]) == .set(.v3_4))
    }

    @Test func `only a downgrade that ends while every etcd is still above its target is undone`() {
        func stepAfterEnd(_ programs: [PeerProgram?]) -> VersionSteering.Step? {
            var steering = VersionSteering()
            _ = steering.next(cluster("3.6.0", downgradeTo: "3.6.0"), poll: .unasked, programs: programs)
            return steering.next(cluster("3.6.0"), poll: .unasked, programs: programs)
        }
        #expect(stepAfterEnd([ours, etcd(7)]) == .set(.v3_7))
        for programs in [[ours, ours], [etcd(6), etcd(7)], [nil, etcd(7)]] as [[PeerProgram?]] {
            #expect(stepAfterEnd(programs) == nil)
        }
    }
}
