// Written by tools/generate-schema from Sources/Support/EtcdAPI/Protos; do not edit.

extension Schema.Message {
    package static let internalRaftRequest = Schema.messages[0]
    package static let v2Request = Schema.messages[1]
    package static let user = Schema.messages[2]
    package static let role = Schema.messages[3]
}

extension Schema {
    package static let methods: [Method] = [
        Method("/v3electionpb.Election/Campaign", 4, 5, .unary),
        Method("/v3electionpb.Election/Proclaim", 6, 7, .unary),
        Method("/v3electionpb.Election/Leader", 8, 9, .unary),
        Method("/v3electionpb.Election/Observe", 8, 9, .serverStream),
        Method("/v3electionpb.Election/Resign", 10, 11, .unary),
        Method("/etcdserverpb.Lease/LeaseGrant", 12, 13, .unary),
        Method("/etcdserverpb.Lease/LeaseRevoke", 14, 15, .unary),
        Method("/etcdserverpb.Lease/LeaseKeepAlive", 16, 17, .bidirectional),
        Method("/etcdserverpb.Lease/LeaseTimeToLive", 18, 19, .unary),
        Method("/etcdserverpb.Lease/LeaseLeases", 20, 21, .unary),
        Method("/v3lockpb.Lock/Lock", 22, 23, .unary),
        Method("/v3lockpb.Lock/Unlock", 24, 25, .unary),
        Method("/etcdserverpb.Auth/AuthEnable", 26, 27, .unary),
        Method("/etcdserverpb.Auth/AuthDisable", 28, 29, .unary),
        Method("/etcdserverpb.Auth/AuthStatus", 30, 31, .unary),
        Method("/etcdserverpb.Auth/Authenticate", 32, 33, .unary),
        Method("/etcdserverpb.Auth/UserAdd", 34, 35, .unary),
        Method("/etcdserverpb.Auth/UserGet", 36, 37, .unary),
        Method("/etcdserverpb.Auth/UserList", 38, 39, .unary),
        Method("/etcdserverpb.Auth/UserDelete", 40, 41, .unary),
        Method("/etcdserverpb.Auth/UserChangePassword", 42, 43, .unary),
        Method("/etcdserverpb.Auth/UserGrantRole", 44, 45, .unary),
        Method("/etcdserverpb.Auth/UserRevokeRole", 46, 47, .unary),
        Method("/etcdserverpb.Auth/RoleAdd", 48, 49, .unary),
        Method("/etcdserverpb.Auth/RoleGet", 50, 51, .unary),
        Method("/etcdserverpb.Auth/RoleList", 52, 53, .unary),
        Method("/etcdserverpb.Auth/RoleDelete", 54, 55, .unary),
        Method("/etcdserverpb.Auth/RoleGrantPermission", 56, 57, .unary),
        Method("/etcdserverpb.Auth/RoleRevokePermission", 58, 59, .unary),
        Method("/etcdserverpb.KV/Range", 60, 61, .unary),
        Method("/etcdserverpb.KV/RangeStream", 60, 62, .serverStream),
        Method("/etcdserverpb.KV/Put", 63, 64, .unary),
        Method("/etcdserverpb.KV/DeleteRange", 65, 66, .unary),
        Method("/etcdserverpb.KV/Txn", 67, 68, .unary),
        Method("/etcdserverpb.KV/Compact", 69, 70, .unary),
        Method("/etcdserverpb.Maintenance/Alarm", 71, 72, .unary),
        Method("/etcdserverpb.Maintenance/Status", 73, 74, .unary),
        Method("/etcdserverpb.Maintenance/Defragment", 75, 76, .unary),
        Method("/etcdserverpb.Maintenance/Hash", 77, 78, .unary),
        Method("/etcdserverpb.Maintenance/HashKV", 79, 80, .unary),
        Method("/etcdserverpb.Maintenance/Snapshot", 81, 82, .serverStream),
        Method("/etcdserverpb.Maintenance/MoveLeader", 83, 84, .unary),
        Method("/etcdserverpb.Maintenance/Downgrade", 85, 86, .unary),
        Method("/etcdserverpb.Cluster/MemberAdd", 87, 88, .unary),
        Method("/etcdserverpb.Cluster/MemberRemove", 89, 90, .unary),
        Method("/etcdserverpb.Cluster/MemberUpdate", 91, 92, .unary),
        Method("/etcdserverpb.Cluster/MemberList", 93, 94, .unary),
        Method("/etcdserverpb.Cluster/MemberPromote", 95, 96, .unary),
        Method("/etcdserverpb.Watch/Watch", 97, 98, .bidirectional),
        Method("/swiftetcd.Usage/Clients", 99, 100, .unary),
        Method("/swiftetcd.Usage/Prefixes", 101, 102, .unary),
    ]

    package static let messages: [Message] = [
        Message("etcdserverpb.InternalRaftRequest", [
            Field(100, "header", .message(103)),
            Field(1, "ID", .uint64),
            Field(2, "v2", .message(1)),
            Field(3, "range", .message(60)),
            Field(4, "put", .message(63)),
            Field(5, "delete_range", .message(65)),
            Field(6, "txn", .message(67)),
            Field(7, "compaction", .message(69)),
            Field(8, "lease_grant", .message(12)),
            Field(9, "lease_revoke", .message(14)),
            Field(10, "alarm", .message(71)),
            Field(11, "lease_checkpoint", .message(104)),
            Field(1000, "auth_enable", .message(26)),
            Field(1011, "auth_disable", .message(28)),
            Field(1012, "authenticate", .message(105)),
            Field(1013, "auth_status", .message(30)),
            Field(1100, "auth_user_add", .message(34)),
            Field(1101, "auth_user_delete", .message(40)),
            Field(1102, "auth_user_get", .message(36)),
            Field(1103, "auth_user_change_password", .message(42)),
            Field(1104, "auth_user_grant_role", .message(44)),
            Field(1105, "auth_user_revoke_role", .message(46)),
            Field(1106, "auth_user_list", .message(38)),
            Field(1107, "auth_role_list", .message(52)),
            Field(1200, "auth_role_add", .message(48)),
            Field(1201, "auth_role_delete", .message(54)),
            Field(1202, "auth_role_get", .message(50)),
            Field(1203, "auth_role_grant_permission", .message(56)),
            Field(1204, "auth_role_revoke_permission", .message(58)),
            Field(1300, "cluster_version_set", .message(106)),
            Field(1301, "cluster_member_attr_set", .message(107)),
            Field(1302, "downgrade_info_set", .message(108)),
            Field(9900, "downgrade_version_test", .message(109)),
        ]),
        Message("etcdserverpb.Request", [
            Field(1, "ID", .uint64),
            Field(2, "Method", .string),
            Field(3, "Path", .string),
            Field(4, "Val", .string),
            Field(5, "Dir", .bool),
            Field(6, "PrevValue", .string),
            Field(7, "PrevIndex", .uint64),
            Field(8, "PrevExist", .bool),
            Field(9, "Expiration", .int64),
            Field(10, "Wait", .bool),
            Field(11, "Since", .uint64),
            Field(12, "Recursive", .bool),
            Field(13, "Sorted", .bool),
            Field(14, "Quorum", .bool),
            Field(15, "Time", .int64),
            Field(16, "Stream", .bool),
            Field(17, "Refresh", .bool),
        ]),
        Message("authpb.User", [
            Field(1, "name", .bytes),
            Field(2, "password", .bytes),
            Field(3, "roles", .string, isRepeated: true),
            Field(4, "options", .message(110)),
        ]),
        Message("authpb.Role", [
            Field(1, "name", .bytes),
            Field(2, "keyPermission", .message(111), isRepeated: true),
        ]),
        Message("v3electionpb.CampaignRequest", [
            Field(1, "name", .bytes),
            Field(2, "lease", .int64),
            Field(3, "value", .bytes),
        ]),
        Message("v3electionpb.CampaignResponse", [
            Field(1, "header", .message(112)),
            Field(2, "leader", .message(113)),
        ]),
        Message("v3electionpb.ProclaimRequest", [
            Field(1, "leader", .message(113)),
            Field(2, "value", .bytes),
        ]),
        Message("v3electionpb.ProclaimResponse", [
            Field(1, "header", .message(112)),
        ]),
        Message("v3electionpb.LeaderRequest", [
            Field(1, "name", .bytes),
        ]),
        Message("v3electionpb.LeaderResponse", [
            Field(1, "header", .message(112)),
            Field(2, "kv", .message(114)),
        ]),
        Message("v3electionpb.ResignRequest", [
            Field(1, "leader", .message(113)),
        ]),
        Message("v3electionpb.ResignResponse", [
            Field(1, "header", .message(112)),
        ]),
        Message("etcdserverpb.LeaseGrantRequest", [
            Field(1, "TTL", .int64),
            Field(2, "ID", .int64),
        ]),
        Message("etcdserverpb.LeaseGrantResponse", [
            Field(1, "header", .message(112)),
            Field(2, "ID", .int64),
            Field(3, "TTL", .int64),
            Field(4, "error", .string),
        ]),
        Message("etcdserverpb.LeaseRevokeRequest", [
            Field(1, "ID", .int64),
        ]),
        Message("etcdserverpb.LeaseRevokeResponse", [
            Field(1, "header", .message(112)),
        ]),
        Message("etcdserverpb.LeaseKeepAliveRequest", [
            Field(1, "ID", .int64),
        ]),
        Message("etcdserverpb.LeaseKeepAliveResponse", [
            Field(1, "header", .message(112)),
            Field(2, "ID", .int64),
            Field(3, "TTL", .int64),
        ]),
        Message("etcdserverpb.LeaseTimeToLiveRequest", [
            Field(1, "ID", .int64),
            Field(2, "keys", .bool),
        ]),
        Message("etcdserverpb.LeaseTimeToLiveResponse", [
            Field(1, "header", .message(112)),
            Field(2, "ID", .int64),
            Field(3, "TTL", .int64),
            Field(4, "grantedTTL", .int64),
            Field(5, "keys", .bytes, isRepeated: true),
        ]),
        Message("etcdserverpb.LeaseLeasesRequest", [
        ]),
        Message("etcdserverpb.LeaseLeasesResponse", [
            Field(1, "header", .message(112)),
            Field(2, "leases", .message(115), isRepeated: true),
        ]),
        Message("v3lockpb.LockRequest", [
            Field(1, "name", .bytes),
            Field(2, "lease", .int64),
        ]),
        Message("v3lockpb.LockResponse", [
            Field(1, "header", .message(112)),
            Field(2, "key", .bytes),
        ]),
        Message("v3lockpb.UnlockRequest", [
            Field(1, "key", .bytes),
        ]),
        Message("v3lockpb.UnlockResponse", [
            Field(1, "header", .message(112)),
        ]),
        Message("etcdserverpb.AuthEnableRequest", [
        ]),
        Message("etcdserverpb.AuthEnableResponse", [
            Field(1, "header", .message(112)),
        ]),
        Message("etcdserverpb.AuthDisableRequest", [
        ]),
        Message("etcdserverpb.AuthDisableResponse", [
            Field(1, "header", .message(112)),
        ]),
        Message("etcdserverpb.AuthStatusRequest", [
        ]),
        Message("etcdserverpb.AuthStatusResponse", [
            Field(1, "header", .message(112)),
            Field(2, "enabled", .bool),
            Field(3, "authRevision", .uint64),
        ]),
        Message("etcdserverpb.AuthenticateRequest", [
            Field(1, "name", .string),
            Field(2, "password", .string),
        ]),
        Message("etcdserverpb.AuthenticateResponse", [
            Field(1, "header", .message(112)),
            Field(2, "token", .string),
        ]),
        Message("etcdserverpb.AuthUserAddRequest", [
            Field(1, "name", .string),
            Field(2, "password", .string),
            Field(3, "options", .message(110)),
            Field(4, "hashedPassword", .string),
        ]),
        Message("etcdserverpb.AuthUserAddResponse", [
            Field(1, "header", .message(112)),
        ]),
        Message("etcdserverpb.AuthUserGetRequest", [
            Field(1, "name", .string),
        ]),
        Message("etcdserverpb.AuthUserGetResponse", [
            Field(1, "header", .message(112)),
            Field(2, "roles", .string, isRepeated: true),
        ]),
        Message("etcdserverpb.AuthUserListRequest", [
        ]),
        Message("etcdserverpb.AuthUserListResponse", [
            Field(1, "header", .message(112)),
            Field(2, "users", .string, isRepeated: true),
        ]),
        Message("etcdserverpb.AuthUserDeleteRequest", [
            Field(1, "name", .string),
        ]),
        Message("etcdserverpb.AuthUserDeleteResponse", [
            Field(1, "header", .message(112)),
        ]),
        Message("etcdserverpb.AuthUserChangePasswordRequest", [
            Field(1, "name", .string),
            Field(2, "password", .string),
            Field(3, "hashedPassword", .string),
        ]),
        Message("etcdserverpb.AuthUserChangePasswordResponse", [
            Field(1, "header", .message(112)),
        ]),
        Message("etcdserverpb.AuthUserGrantRoleRequest", [
            Field(1, "user", .string),
            Field(2, "role", .string),
        ]),
        Message("etcdserverpb.AuthUserGrantRoleResponse", [
            Field(1, "header", .message(112)),
        ]),
        Message("etcdserverpb.AuthUserRevokeRoleRequest", [
            Field(1, "name", .string),
            Field(2, "role", .string),
        ]),
        Message("etcdserverpb.AuthUserRevokeRoleResponse", [
            Field(1, "header", .message(112)),
        ]),
        Message("etcdserverpb.AuthRoleAddRequest", [
            Field(1, "name", .string),
        ]),
        Message("etcdserverpb.AuthRoleAddResponse", [
            Field(1, "header", .message(112)),
        ]),
        Message("etcdserverpb.AuthRoleGetRequest", [
            Field(1, "role", .string),
        ]),
        Message("etcdserverpb.AuthRoleGetResponse", [
            Field(1, "header", .message(112)),
            Field(2, "perm", .message(111), isRepeated: true),
        ]),
        Message("etcdserverpb.AuthRoleListRequest", [
        ]),
        Message("etcdserverpb.AuthRoleListResponse", [
            Field(1, "header", .message(112)),
            Field(2, "roles", .string, isRepeated: true),
        ]),
        Message("etcdserverpb.AuthRoleDeleteRequest", [
            Field(1, "role", .string),
        ]),
        Message("etcdserverpb.AuthRoleDeleteResponse", [
            Field(1, "header", .message(112)),
        ]),
        Message("etcdserverpb.AuthRoleGrantPermissionRequest", [
            Field(1, "name", .string),
            Field(2, "perm", .message(111)),
        ]),
        Message("etcdserverpb.AuthRoleGrantPermissionResponse", [
            Field(1, "header", .message(112)),
        ]),
        Message("etcdserverpb.AuthRoleRevokePermissionRequest", [
            Field(1, "role", .string),
            Field(2, "key", .bytes),
            Field(3, "range_end", .bytes),
        ]),
        Message("etcdserverpb.AuthRoleRevokePermissionResponse", [
            Field(1, "header", .message(112)),
        ]),
        Message("etcdserverpb.RangeRequest", [
            Field(1, "key", .bytes),
            Field(2, "range_end", .bytes),
            Field(3, "limit", .int64),
            Field(4, "revision", .int64),
            Field(5, "sort_order", .enumeration(0)),
            Field(6, "sort_target", .enumeration(1)),
            Field(7, "serializable", .bool),
            Field(8, "keys_only", .bool),
            Field(9, "count_only", .bool),
            Field(10, "min_mod_revision", .int64),
            Field(11, "max_mod_revision", .int64),
            Field(12, "min_create_revision", .int64),
            Field(13, "max_create_revision", .int64),
        ]),
        Message("etcdserverpb.RangeResponse", [
            Field(1, "header", .message(112)),
            Field(2, "kvs", .message(114), isRepeated: true),
            Field(3, "more", .bool),
            Field(4, "count", .int64),
        ]),
        Message("etcdserverpb.RangeStreamResponse", [
            Field(1, "range_response", .message(61)),
        ]),
        Message("etcdserverpb.PutRequest", [
            Field(1, "key", .bytes),
            Field(2, "value", .bytes),
            Field(3, "lease", .int64),
            Field(4, "prev_kv", .bool),
            Field(5, "ignore_value", .bool),
            Field(6, "ignore_lease", .bool),
        ]),
        Message("etcdserverpb.PutResponse", [
            Field(1, "header", .message(112)),
            Field(2, "prev_kv", .message(114)),
        ]),
        Message("etcdserverpb.DeleteRangeRequest", [
            Field(1, "key", .bytes),
            Field(2, "range_end", .bytes),
            Field(3, "prev_kv", .bool),
        ]),
        Message("etcdserverpb.DeleteRangeResponse", [
            Field(1, "header", .message(112)),
            Field(2, "deleted", .int64),
            Field(3, "prev_kvs", .message(114), isRepeated: true),
        ]),
        Message("etcdserverpb.TxnRequest", [
            Field(1, "compare", .message(116), isRepeated: true),
            Field(2, "success", .message(117), isRepeated: true),
            Field(3, "failure", .message(117), isRepeated: true),
        ]),
        Message("etcdserverpb.TxnResponse", [
            Field(1, "header", .message(112)),
            Field(2, "succeeded", .bool),
            Field(3, "responses", .message(118), isRepeated: true),
        ]),
        Message("etcdserverpb.CompactionRequest", [
            Field(1, "revision", .int64),
            Field(2, "physical", .bool),
        ]),
        Message("etcdserverpb.CompactionResponse", [
            Field(1, "header", .message(112)),
        ]),
        Message("etcdserverpb.AlarmRequest", [
            Field(1, "action", .enumeration(2)),
            Field(2, "memberID", .uint64),
            Field(3, "alarm", .enumeration(3)),
        ]),
        Message("etcdserverpb.AlarmResponse", [
            Field(1, "header", .message(112)),
            Field(2, "alarms", .message(119), isRepeated: true),
        ]),
        Message("etcdserverpb.StatusRequest", [
        ]),
        Message("etcdserverpb.StatusResponse", [
            Field(1, "header", .message(112)),
            Field(2, "version", .string),
            Field(3, "dbSize", .int64),
            Field(4, "leader", .uint64),
            Field(5, "raftIndex", .uint64),
            Field(6, "raftTerm", .uint64),
            Field(7, "raftAppliedIndex", .uint64),
            Field(8, "errors", .string, isRepeated: true),
            Field(9, "dbSizeInUse", .int64),
            Field(10, "isLearner", .bool),
            Field(11, "storageVersion", .string),
            Field(12, "dbSizeQuota", .int64),
            Field(13, "downgradeInfo", .message(120)),
        ]),
        Message("etcdserverpb.DefragmentRequest", [
        ]),
        Message("etcdserverpb.DefragmentResponse", [
            Field(1, "header", .message(112)),
        ]),
        Message("etcdserverpb.HashRequest", [
        ]),
        Message("etcdserverpb.HashResponse", [
            Field(1, "header", .message(112)),
            Field(2, "hash", .uint32),
        ]),
        Message("etcdserverpb.HashKVRequest", [
            Field(1, "revision", .int64),
        ]),
        Message("etcdserverpb.HashKVResponse", [
            Field(1, "header", .message(112)),
            Field(2, "hash", .uint32),
            Field(3, "compact_revision", .int64),
            Field(4, "hash_revision", .int64),
        ]),
        Message("etcdserverpb.SnapshotRequest", [
        ]),
        Message("etcdserverpb.SnapshotResponse", [
            Field(1, "header", .message(112)),
            Field(2, "remaining_bytes", .uint64),
            Field(3, "blob", .bytes),
            Field(4, "version", .string),
        ]),
        Message("etcdserverpb.MoveLeaderRequest", [
            Field(1, "targetID", .uint64),
        ]),
        Message("etcdserverpb.MoveLeaderResponse", [
            Field(1, "header", .message(112)),
        ]),
        Message("etcdserverpb.DowngradeRequest", [
            Field(1, "action", .enumeration(4)),
            Field(2, "version", .string),
        ]),
        Message("etcdserverpb.DowngradeResponse", [
            Field(1, "header", .message(112)),
            Field(2, "version", .string),
        ]),
        Message("etcdserverpb.MemberAddRequest", [
            Field(1, "peerURLs", .string, isRepeated: true),
            Field(2, "isLearner", .bool),
        ]),
        Message("etcdserverpb.MemberAddResponse", [
            Field(1, "header", .message(112)),
            Field(2, "member", .message(121)),
            Field(3, "members", .message(121), isRepeated: true),
        ]),
        Message("etcdserverpb.MemberRemoveRequest", [
            Field(1, "ID", .uint64),
        ]),
        Message("etcdserverpb.MemberRemoveResponse", [
            Field(1, "header", .message(112)),
            Field(2, "members", .message(121), isRepeated: true),
        ]),
        Message("etcdserverpb.MemberUpdateRequest", [
            Field(1, "ID", .uint64),
            Field(2, "peerURLs", .string, isRepeated: true),
        ]),
        Message("etcdserverpb.MemberUpdateResponse", [
            Field(1, "header", .message(112)),
            Field(2, "members", .message(121), isRepeated: true),
        ]),
        Message("etcdserverpb.MemberListRequest", [
            Field(1, "linearizable", .bool),
        ]),
        Message("etcdserverpb.MemberListResponse", [
            Field(1, "header", .message(112)),
            Field(2, "members", .message(121), isRepeated: true),
        ]),
        Message("etcdserverpb.MemberPromoteRequest", [
            Field(1, "ID", .uint64),
        ]),
        Message("etcdserverpb.MemberPromoteResponse", [
            Field(1, "header", .message(112)),
            Field(2, "members", .message(121), isRepeated: true),
        ]),
        Message("etcdserverpb.WatchRequest", [
            Field(1, "create_request", .message(122), oneof: "request_union"),
            Field(2, "cancel_request", .message(123), oneof: "request_union"),
            Field(3, "progress_request", .message(124), oneof: "request_union"),
        ]),
        Message("etcdserverpb.WatchResponse", [
            Field(1, "header", .message(112)),
            Field(2, "watch_id", .int64),
            Field(3, "created", .bool),
            Field(4, "canceled", .bool),
            Field(5, "compact_revision", .int64),
            Field(6, "cancel_reason", .string),
            Field(7, "fragment", .bool),
            Field(11, "events", .message(125), isRepeated: true),
        ]),
        Message("swiftetcd.ClientsRequest", [
            Field(1, "with_connections", .bool),
            Field(2, "with_leases", .bool),
            Field(3, "holders_of", .int64, isRepeated: true),
            Field(4, "age_of", .int64),
        ]),
        Message("swiftetcd.ClientsResponse", [
            Field(1, "clients", .message(126), isRepeated: true),
            Field(2, "inflight_bytes", .int64),
            Field(3, "inflight_bytes_max", .int64),
            Field(4, "damaged_keys", .message(127), isRepeated: true),
            Field(5, "connections", .message(128), isRepeated: true),
            Field(6, "connection_count", .int64),
            Field(7, "lease_owners", .message(129), isRepeated: true),
            Field(8, "leases", .message(129)),
            Field(9, "holders", .message(130), isRepeated: true),
            Field(10, "failed_handshakes", .message(131), isRepeated: true),
            Field(11, "revision_age", .double),
        ]),
        Message("swiftetcd.PrefixesRequest", [
            Field(1, "prefix", .bytes),
            Field(2, "depth", .uint32),
        ]),
        Message("swiftetcd.PrefixesResponse", [
            Field(1, "prefixes", .message(132), isRepeated: true),
        ]),
        Message("etcdserverpb.RequestHeader", [
            Field(1, "ID", .uint64),
            Field(2, "username", .string),
            Field(3, "auth_revision", .uint64),
        ]),
        Message("etcdserverpb.LeaseCheckpointRequest", [
            Field(1, "checkpoints", .message(133), isRepeated: true),
        ]),
        Message("etcdserverpb.InternalAuthenticateRequest", [
            Field(1, "name", .string),
            Field(2, "password", .string),
            Field(3, "simple_token", .string),
        ]),
        Message("membershippb.ClusterVersionSetRequest", [
            Field(1, "ver", .string),
        ]),
        Message("membershippb.ClusterMemberAttrSetRequest", [
            Field(1, "member_ID", .uint64),
            Field(2, "member_attributes", .message(134)),
        ]),
        Message("membershippb.DowngradeInfoSetRequest", [
            Field(1, "enabled", .bool),
            Field(2, "ver", .string),
        ]),
        Message("etcdserverpb.DowngradeVersionTestRequest", [
            Field(1, "ver", .string),
        ]),
        Message("authpb.UserAddOptions", [
            Field(1, "no_password", .bool),
        ]),
        Message("authpb.Permission", [
            Field(1, "permType", .enumeration(5)),
            Field(2, "key", .bytes),
            Field(3, "range_end", .bytes),
        ]),
        Message("etcdserverpb.ResponseHeader", [
            Field(1, "cluster_id", .uint64),
            Field(2, "member_id", .uint64),
            Field(3, "revision", .int64),
            Field(4, "raft_term", .uint64),
        ]),
        Message("v3electionpb.LeaderKey", [
            Field(1, "name", .bytes),
            Field(2, "key", .bytes),
            Field(3, "rev", .int64),
            Field(4, "lease", .int64),
        ]),
        Message("mvccpb.KeyValue", [
            Field(1, "key", .bytes),
            Field(2, "create_revision", .int64),
            Field(3, "mod_revision", .int64),
            Field(4, "version", .int64),
            Field(5, "value", .bytes),
            Field(6, "lease", .int64),
        ]),
        Message("etcdserverpb.LeaseStatus", [
            Field(1, "ID", .int64),
        ]),
        Message("etcdserverpb.Compare", [
            Field(1, "result", .enumeration(6)),
            Field(2, "target", .enumeration(7)),
            Field(3, "key", .bytes),
            Field(4, "version", .int64, oneof: "target_union"),
            Field(5, "create_revision", .int64, oneof: "target_union"),
            Field(6, "mod_revision", .int64, oneof: "target_union"),
            Field(7, "value", .bytes, oneof: "target_union"),
            Field(8, "lease", .int64, oneof: "target_union"),
            Field(64, "range_end", .bytes),
        ]),
        Message("etcdserverpb.RequestOp", [
            Field(1, "request_range", .message(60), oneof: "request"),
            Field(2, "request_put", .message(63), oneof: "request"),
            Field(3, "request_delete_range", .message(65), oneof: "request"),
            Field(4, "request_txn", .message(67), oneof: "request"),
        ]),
        Message("etcdserverpb.ResponseOp", [
            Field(1, "response_range", .message(61), oneof: "response"),
            Field(2, "response_put", .message(64), oneof: "response"),
            Field(3, "response_delete_range", .message(66), oneof: "response"),
            Field(4, "response_txn", .message(68), oneof: "response"),
        ]),
        Message("etcdserverpb.AlarmMember", [
            Field(1, "memberID", .uint64),
            Field(2, "alarm", .enumeration(3)),
        ]),
        Message("etcdserverpb.DowngradeInfo", [
            Field(1, "enabled", .bool),
            Field(2, "targetVersion", .string),
        ]),
        Message("etcdserverpb.Member", [
            Field(1, "ID", .uint64),
            Field(2, "name", .string),
            Field(3, "peerURLs", .string, isRepeated: true),
            Field(4, "clientURLs", .string, isRepeated: true),
            Field(5, "isLearner", .bool),
        ]),
        Message("etcdserverpb.WatchCreateRequest", [
            Field(1, "key", .bytes),
            Field(2, "range_end", .bytes),
            Field(3, "start_revision", .int64),
            Field(4, "progress_notify", .bool),
            Field(5, "filters", .enumeration(8), isRepeated: true),
            Field(6, "prev_kv", .bool),
            Field(7, "watch_id", .int64),
            Field(8, "fragment", .bool),
        ]),
        Message("etcdserverpb.WatchCancelRequest", [
            Field(1, "watch_id", .int64),
        ]),
        Message("etcdserverpb.WatchProgressRequest", [
        ]),
        Message("mvccpb.Event", [
            Field(1, "type", .enumeration(9)),
            Field(2, "kv", .message(114)),
            Field(3, "prev_kv", .message(114)),
        ]),
        Message("swiftetcd.ClientRow", [
            Field(1, "kind", .string),
            Field(2, "name", .bytes),
            Field(3, "remote", .string),
            Field(4, "connections", .int64),
            Field(5, "watches", .int64),
            Field(6, "inflight_bytes", .int64),
            Field(7, "per_second", .message(135)),
            Field(8, "total", .message(135)),
        ]),
        Message("swiftetcd.DamagedKeyRow", [
            Field(1, "key", .bytes),
            Field(2, "revision", .int64),
            Field(3, "is_present", .bool),
        ]),
        Message("swiftetcd.ConnectionRow", [
            Field(1, "caller", .message(136)),
            Field(2, "issuer", .string),
            Field(3, "expiry", .int64),
            Field(4, "refusal", .string),
            Field(5, "former_authority", .string),
            Field(6, "calls", .int64),
            Field(7, "watches", .int64),
        ]),
        Message("swiftetcd.LeaseOwnerRow", [
            Field(1, "caller", .message(136)),
            Field(2, "leases", .int64),
            Field(3, "keyless", .int64),
        ]),
        Message("swiftetcd.HolderRow", [
            Field(1, "lease", .int64),
            Field(2, "caller", .message(136)),
            Field(3, "seconds_ago", .double),
        ]),
        Message("swiftetcd.HandshakeRow", [
            Field(1, "host", .string),
            Field(2, "cause", .string),
            Field(3, "error", .string),
            Field(4, "count", .int64),
            Field(5, "seconds_ago", .double),
            Field(6, "is_of_asker", .bool),
        ]),
        Message("swiftetcd.PrefixRow", [
            Field(1, "prefix", .bytes),
            Field(2, "keys", .int64),
            Field(3, "bytes", .int64),
            Field(4, "writes", .int64),
            Field(5, "history_bytes", .int64),
        ]),
        Message("etcdserverpb.LeaseCheckpoint", [
            Field(1, "ID", .int64),
            Field(2, "remaining_TTL", .int64),
        ]),
        Message("membershippb.Attributes", [
            Field(1, "name", .string),
            Field(2, "client_urls", .string, isRepeated: true),
        ]),
        Message("swiftetcd.ClientCounts", [
            Field(1, "seconds", .double),
            Field(2, "calls", .double),
            Field(3, "received_bytes", .double),
            Field(4, "sent_bytes", .double),
            Field(5, "refusals", .double),
        ]),
        Message("swiftetcd.CallerRow", [
            Field(1, "user", .bytes),
            Field(2, "certificate", .bytes),
            Field(3, "remote", .string),
        ]),
    ]

    package static let enumerations: [Enumeration] = [
        Enumeration([(0, "NONE"), (1, "ASCEND"), (2, "DESCEND")]),
        Enumeration([(0, "KEY"), (1, "VERSION"), (2, "CREATE"), (3, "MOD"), (4, "VALUE")]),
        Enumeration([(0, "GET"), (1, "ACTIVATE"), (2, "DEACTIVATE")]),
        Enumeration([(0, "NONE"), (1, "NOSPACE"), (2, "CORRUPT")]),
        Enumeration([(0, "VALIDATE"), (1, "ENABLE"), (2, "CANCEL")]),
        Enumeration([(0, "READ"), (1, "WRITE"), (2, "READWRITE")]),
        Enumeration([(0, "EQUAL"), (1, "GREATER"), (2, "LESS"), (3, "NOT_EQUAL")]),
        Enumeration([(0, "VERSION"), (1, "CREATE"), (2, "MOD"), (3, "VALUE"), (4, "LEASE")]),
        Enumeration([(0, "NOPUT"), (1, "NODELETE")]),
        Enumeration([(0, "PUT"), (1, "DELETE")]),
    ]
}
