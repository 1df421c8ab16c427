import EtcdAPI
import FoundationEssentials
import Testing

@testable import Doctor

/// Nil stands for a member that answers.
private func cluster(_ obstacles: [Obstacle?]) -> ClusterExamination {
    var cluster = ClusterExamination(etcdctl: SuggestedCommand(endpoints: nil))
    cluster.members = obstacles.enumerated().map { place, obstacle in
        var member = Examination("m\(place + 1)")
        (member.member.id, member.obstacle) = (UInt64(place + 1), obstacle)
        if obstacle == nil { member.status = StatusResponse() }
        return member
    }
    return cluster
}

/// The finding about one member of etcd with the alarm NOSPACE and a quota of 1000 bytes, at revision 50.
private func full(inUse: Int64, compacted: Int, prefixes: KeyValuePairs<String, Int64> = [:]) -> Finding {
    var (full, status, alarm) = (cluster([nil]), StatusResponse(), AlarmMember())
    (status.dbSize, status.dbSizeInUse, status.dbSizeQuota, status.header.revision) = (1000, inUse, 1000, 50)
    (alarm.alarm, alarm.memberID) = (.nospace, 1)
    (full.members[0].status, full.alarms) = (status, [alarm])
    full.members[0].metrics = Metrics(
        "go_memstats_alloc_bytes 1\netcd_debugging_mvcc_compact_revision \(compacted)")
    full.prefixes = prefixes.map { prefix, bytes in
        var row = PrefixRow()
        (row.prefix, row.bytes, row.keys) = (Data(prefix.utf8), bytes, 2)
        return row
    }
    return full.space()[0]
}

@Suite struct FindingTests {
    @Test(arguments: [("3.6.14", true), ("3.7.1", false)])
    func `raising the version closes the way back only below that of this server`(
        version: String, closes: Bool
    ) {
        var held = cluster([nil])
        held.members[0].status?.version = version
        held.members[0].metrics = Metrics(
            "etcd_cluster_version_held 1\netcd_server_go_version{server_go_version=\"swift\"} 1")
        #expect(held.mixture()[0].next.contains("closes the way back") == closes)
    }

    @Test func `a stray member hides no full store`() {
        var (stray, alarm) = (cluster([nil]), AlarmMember())
        (alarm.alarm, alarm.memberID) = (.nospace, 1)
        (stray.alarms, stray.hasRead) = ([alarm], true)
        stray.members[0].metrics = Metrics("etcd_server_foreign_peers{peers=\"m2\"} 1")
        #expect(stray.findings.map { $0.text.contains("NOSPACE") } == [false, true])
    }

    @Test(arguments: [9999, 10_000] as [Int64])
    func `leases without keys of unknown clients are named from ten thousand on`(count: Int64) {
        var leaking = cluster([nil])
        leaking.members[0].usage.leases.keyless = count
        #expect(leaking.clients().map(\.text) == (count < 10_000 ? [] : ["has 10000 leases without keys"]))
    }

    @Test func `a dead member is to be started even if another one is frozen`() {
        let finding = cluster([nil, .slow, .unreachable]).availability()[0]
        #expect(finding.text.hasPrefix("has no majority: "))
        #expect(finding.next.contains(" of m3;"))
    }

    @Test(arguments: [[nil, .slow, .slow], [nil, .slow, .slow, .slow, .unreachable]] as [[Obstacle?]])
    func `waiting is advised where no start gives a majority`(obstacles: [Obstacle?]) {
        #expect(cluster(obstacles).availability()[0].text.contains("may be overloaded"))
    }

    @Test func `a compaction is advised where history takes the space, and says what it deletes`() {
        let finding = full(inUse: 1000, compacted: 3, prefixes: ["": 705])
        #expect(finding.next.hasPrefix("etcdctl compact 50 "))
        #expect(finding.next.contains("deletes all old revisions"))
    }

    @Test func `free pages need no compaction`() {
        #expect(full(inUse: 799, compacted: 3).next == "etcdctl defrag --cluster && etcdctl alarm disarm")
    }

    @Test func `present keys that fill the quota are named by their longest large prefix`() {
        let finding = full(
            inUse: 1000, compacted: 3, prefixes: ["": 706, "/a/": 656, "/a/b/": 640, "/c/": 50])
        #expect(finding.text.hasSuffix(#"640 B in 2 keys below "/a/b/", 50 B in 2 keys below "/c/""#))
        #expect(finding.next.contains("--quota-backend-bytes"))
        #expect(!finding.next.contains("compact"))
    }

    @Test func `a store without history is not to be compacted again`() {
        #expect(full(inUse: 1000, compacted: 50).text.contains("present keys fill the quota"))
        #expect(full(inUse: 1000, compacted: 49).next.contains("compact"))
    }

    @Test func `a suggested command reaches the cluster that was asked`() {
        let etcdctl = SuggestedCommand(endpoints: ["a:1", "b:2"], user: "ann")
        #expect(etcdctl("defrag") == "etcdctl defrag --endpoints=a:1,b:2 --user=ann")
        #expect(
            etcdctl.with([("user", "root")])("top", at: "b:2") == "etcdctl top --endpoints=b:2 --user=root")
    }
}
