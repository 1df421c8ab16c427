import Testing

@testable import EtcdAPI

/// The table of calls against the rules of etcd 3.5 and 3.6, each written down here a second time.
@Suite struct `The table of calls` {
    typealias Method = EtcdAPI.Method

    private func names(_ isIn: (Method) -> Bool) -> Set<String> {
        Set(Method.allCases.filter { $0.service != .usage && isIn($0) }.map(\.name))
    }

    @Test func `has every path once, under its name on the wire`() {
        #expect(Set(Method.paths).count == Method.allCases.count)
        #expect(Method.allCases.enumerated().allSatisfy { $0.offset == $0.element.rawValue })
        #expect(Method.hashKV.path == "/etcdserverpb.Maintenance/HashKV")
        #expect(Method.userChangePassword.path == "/etcdserverpb.Auth/UserChangePassword")
        #expect(Method.campaign.path == "/v3electionpb.Election/Campaign")
        #expect(Method.unlock.path == "/v3lockpb.Lock/Unlock")
        #expect(Method.healthCheck.path == "/grpc.health.v1.Health/Check")
    }

    /// Source: etcd server/auth/store.go and apply_auth.go, server/etcdserver/api/v3rpc/interceptor and
    /// maintenance.go.
    @Test func `lets in whom etcd lets in`() {
        #expect(
            names { $0.permission == .root } == [
                "Compact", "MemberAdd", "MemberRemove", "MemberUpdate", "MemberPromote", "Defragment",
                "Hash", "HashKV", "Snapshot", "MoveLeader", "Downgrade", "AuthEnable", "AuthDisable",
                "AuthStatus", "UserAdd", "UserList", "UserDelete", "UserChangePassword", "UserGrantRole",
                "UserRevokeRole", "RoleAdd", "RoleList", "RoleDelete", "RoleGrantPermission",
                "RoleRevokePermission",
            ])
        #expect(names { $0.permission == .rootOrOneself } == ["UserGet", "RoleGet"])
        #expect(
            names { $0.permission == .user } == [
                "MemberList", "Status", "LeaseGrant", "LeaseRevoke", "LeaseTimeToLive",
            ])
        #expect(names { $0.permission == .userToRead } == ["Alarm"])
        #expect(
            Method.allCases.filter { $0.permission == .anybody } == [
                .authenticate, .healthCheck, .healthWatch, .healthList,
            ])
        #expect(
            Method.allCases.filter { $0.permission == .keys } == [
                .range, .rangeStream, .put, .deleteRange, .txn, .watch, .leaseKeepAlive, .leaseLeases, .lock,
                .unlock, .campaign, .proclaim, .leader, .observe, .resign,
            ])
    }

    /// Source: etcd server/etcdserver/api/v3rpc/interceptor.go and util.go.
    @Test func `has three calls for learners`() {
        #expect(names(\.isForLearners) == ["Range", "Status", "Snapshot"])
    }

    @Test func `tells calls that wait for other clients from those that are slow`() {
        #expect(names(\.waitsForOthers) == ["Lock", "Campaign"])
        #expect(!Method.lock.isAnsweredSoon && !Method.observe.isAnsweredSoon && Method.put.isAnsweredSoon)
    }

    /// Only what changes nothing may be asked again when an answer was lost.
    @Test func `repeats nothing that it audits but a login`() {
        let both = Method.allCases.filter { $0.isAudited && $0.isRepeatable }
        #expect(both == [.authenticate])
        #expect(
            Method.allCases.filter { !$0.isAudited } == [
                .range, .rangeStream, .watch, .leaseKeepAlive, .leaseTimeToLive, .leaseLeases, .memberList,
                .status, .hash, .hashKV, .snapshot, .authStatus, .userGet, .userList, .roleGet, .roleList,
                .leader, .observe, .healthCheck, .healthWatch, .healthList, .clients, .prefixes,
            ])
        #expect(!Method.snapshot.isRepeatable && Method.leaseKeepAlive.isRepeatable)
    }
}
