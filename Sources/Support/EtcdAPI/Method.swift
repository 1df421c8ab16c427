/// The calls of etcd's API. The raw value is the place among all of them, base 0.
///
/// The table below says what is fixed about each of them. Server, client, proxy, gateway and metrics go by
/// it, so a new call is stated here first. Only what few calls have has a default.
package enum Method: Int, CaseIterable, Sendable {
    case range, rangeStream, put, deleteRange, txn, compact
    case watch
    case leaseGrant, leaseRevoke, leaseKeepAlive, leaseTimeToLive, leaseLeases
    case memberAdd, memberRemove, memberUpdate, memberList, memberPromote
    case alarm, status, defragment, hash, hashKV, snapshot, moveLeader, downgrade
    case authEnable, authDisable, authStatus, authenticate
    case userAdd, userGet, userList, userDelete, userChangePassword, userGrantRole, userRevokeRole
    case roleAdd, roleGet, roleList, roleDelete, roleGrantPermission, roleRevokePermission
    case lock, unlock
    case campaign, proclaim, leader, observe, resign
    case healthCheck, healthWatch, healthList
    case clients, prefixes

    /// Each column of the table is a look-up, because the compiler sees constants only.
    @inline(__always) private var row: Row {
        switch self {
        case .range: Row(.kv, .unary, .keys, .reads, "kv/range", learners: true)
        case .rangeStream: Row(.kv, .serverStream, .keys, .reads)
        case .put: Row(.kv, .unary, .keys, .changes, "kv/put")
        case .deleteRange: Row(.kv, .unary, .keys, .changes, "kv/deleterange")
        case .txn: Row(.kv, .unary, .keys, .changes, "kv/txn")
        case .compact: Row(.kv, .unary, .root, .changes, "kv/compaction")

        case .watch: Row(.watch, .bidirectionalStream, .keys, .reads, "watch")

        case .leaseGrant: Row(.lease, .unary, .user, .changes, "lease/grant")
        case .leaseRevoke: Row(.lease, .unary, .user, .changes, "lease/revoke", "kv/lease/revoke")
        case .leaseKeepAlive: Row(.lease, .bidirectionalStream, .keys, .reads, "lease/keepalive")
        case .leaseTimeToLive:
            Row(.lease, .unary, .user, .reads, "lease/timetolive", "kv/lease/timetolive")
        case .leaseLeases: Row(.lease, .unary, .keys, .reads, "lease/leases", "kv/lease/leases")

        case .memberAdd: Row(.cluster, .unary, .root, .changes, "cluster/member/add")
        case .memberRemove: Row(.cluster, .unary, .root, .changes, "cluster/member/remove")
        case .memberUpdate: Row(.cluster, .unary, .root, .changes, "cluster/member/update")
        case .memberList: Row(.cluster, .unary, .user, .reads, "cluster/member/list")
        case .memberPromote: Row(.cluster, .unary, .root, .changes, "cluster/member/promote")

        case .alarm: Row(.maintenance, .unary, .userToRead, .changes, "maintenance/alarm")
        case .status: Row(.maintenance, .unary, .user, .reads, "maintenance/status", learners: true)
        case .defragment: Row(.maintenance, .unary, .root, .changes, "maintenance/defragment")
        case .hash: Row(.maintenance, .unary, .root, .reads, "maintenance/hash")
        case .hashKV: Row(.maintenance, .unary, .root, .reads, "maintenance/hashkv")
        case .snapshot:
            Row(.maintenance, .serverStream, .root, .reads, "maintenance/snapshot", learners: true)
        case .moveLeader: Row(.maintenance, .unary, .root, .changes, "maintenance/transfer-leadership")
        case .downgrade: Row(.maintenance, .unary, .root, .changes, "maintenance/downgrade")

        case .authEnable: Row(.auth, .unary, .root, .changes, "auth/enable")
        case .authDisable: Row(.auth, .unary, .root, .changes, "auth/disable")
        case .authStatus: Row(.auth, .unary, .root, .reads, "auth/status")
        case .authenticate: Row(.auth, .unary, .anybody, .letsIn, "auth/authenticate")
        case .userAdd: Row(.auth, .unary, .root, .changes, "auth/user/add")
        case .userGet: Row(.auth, .unary, .rootOrOneself, .reads, "auth/user/get")
        case .userList: Row(.auth, .unary, .root, .reads, "auth/user/list")
        case .userDelete: Row(.auth, .unary, .root, .changes, "auth/user/delete")
        case .userChangePassword: Row(.auth, .unary, .root, .changes, "auth/user/changepw")
        case .userGrantRole: Row(.auth, .unary, .root, .changes, "auth/user/grant")
        case .userRevokeRole: Row(.auth, .unary, .root, .changes, "auth/user/revoke")
        case .roleAdd: Row(.auth, .unary, .root, .changes, "auth/role/add")
        case .roleGet: Row(.auth, .unary, .rootOrOneself, .reads, "auth/role/get")
        case .roleList: Row(.auth, .unary, .root, .reads, "auth/role/list")
        case .roleDelete: Row(.auth, .unary, .root, .changes, "auth/role/delete")
        case .roleGrantPermission: Row(.auth, .unary, .root, .changes, "auth/role/grant")
        case .roleRevokePermission: Row(.auth, .unary, .root, .changes, "auth/role/revoke")

        case .lock: Row(.lock, .unary, .keys, .changes, "lock/lock", waits: true)
        case .unlock: Row(.lock, .unary, .keys, .changes, "lock/unlock")

        case .campaign: Row(.election, .unary, .keys, .changes, "election/campaign", waits: true)
        case .proclaim: Row(.election, .unary, .keys, .changes, "election/proclaim")
        case .leader: Row(.election, .unary, .keys, .reads, "election/leader")
        case .observe: Row(.election, .serverStream, .keys, .reads, "election/observe")
        case .resign: Row(.election, .unary, .keys, .changes, "election/resign")

        case .healthCheck: Row(.health, .unary, .anybody, .reads)
        case .healthWatch: Row(.health, .serverStream, .anybody, .reads)
        case .healthList: Row(.health, .unary, .anybody, .reads)

        case .clients: Row(.usage, .unary, .user, .reads, "usage/clients", learners: true)
        case .prefixes: Row(.usage, .unary, .user, .reads, "usage/prefixes", learners: true)
        }
    }
}

extension Method {
    /// By their full names on the wire.
    package enum Service: String, Sendable {
        case kv = "etcdserverpb.KV"
        case watch = "etcdserverpb.Watch"
        case lease = "etcdserverpb.Lease"
        case cluster = "etcdserverpb.Cluster"
        case maintenance = "etcdserverpb.Maintenance"
        case auth = "etcdserverpb.Auth"
        case lock = "v3lockpb.Lock"
        case election = "v3electionpb.Election"
        case health = "grpc.health.v1.Health"
        /// etcd does not have it.
        case usage = "swiftetcd.Usage"
    }

    /// The shape of a call.
    package enum Kind: Sendable {
        case unary, serverStream, bidirectionalStream

        /// The `grpc_type` label of the metrics. It is no raw value, because every call compares its kind:
        /// enumerations with raw values are compared by these.
        package var label: String {
            switch self {
            case .unary: "unary"
            case .serverStream: "server_stream"
            case .bidirectionalStream: "bidi_stream"
            }
        }
    }

    /// Who may make a call while authentication is on (docs/protocol/auth.md).
    package enum Permission: Sendable {
        case anybody
        /// Any user. Where the call touches keys of a lease, they are judged besides.
        case user
        /// Any user to read, `root` to change something.
        case userToRead
        /// Whoever has the role `root`.
        case root
        /// `root`, and others about themselves and the roles they have.
        case rootOrOneself
        /// Whoever may read or write the keys that the call touches.
        case keys
    }

    /// What a call does, for the audit log and for clients whose answer was lost.
    package enum Effect: Sendable {
        /// Nothing that is done twice when it is asked for twice.
        case reads
        /// Somebody gets a token.
        case letsIn
        case changes
    }

    private struct Row {
        let service: Service
        let kind: Kind
        let permission: Permission
        let effect: Effect
        let webPath: String?
        let olderWebPath: String?
        let isForLearners: Bool
        let waitsForOthers: Bool

        @inline(__always) init(
            _ service: Service, _ kind: Kind, _ permission: Permission, _ effect: Effect,
            _ webPath: String? = nil, _ olderWebPath: String? = nil, learners isForLearners: Bool = false,
            waits waitsForOthers: Bool = false
        ) {
            self.service = service
            self.kind = kind
            self.permission = permission
            self.effect = effect
            self.webPath = webPath
            self.olderWebPath = olderWebPath
            self.isForLearners = isForLearners
            self.waitsForOthers = waitsForOthers
        }
    }

    package var service: Service { row.service }
    package var kind: Kind { row.kind }
    package var isStream: Bool { kind != .unary }
    package var permission: Permission { row.permission }

    /// Whether a learner answers the call. Of Range it answers serializable ones only.
    package var isForLearners: Bool { row.isForLearners }

    /// Whether the answer takes as long as some other client likes.
    package var waitsForOthers: Bool { row.waitsForOthers }

    /// One message answers one, and no other client has to act first.
    package var isAnsweredSoon: Bool { kind == .unary && !waitsForOthers }

    /// Whether a call may change something, or lets somebody in.
    package var isAudited: Bool { row.effect != .reads }

    /// Asking twice does what asking once does, so that a call whose answer was lost may be asked again.
    package var isRepeatable: Bool { row.effect != .changes && kind != .serverStream }

    /// Whether a call that has ended without its answer may still change something. Lock and Campaign
    /// withdraw what they have written.
    package var outlastsCall: Bool { row.effect == .changes && !waitsForOthers }

    /// The paths of the JSON gateway, below `/v3/`. Source: the google.api.http options of etcd's rpc.proto,
    /// v3lock.proto and v3election.proto; those below `usage/` are this server's own.
    package var webPaths: [String] { [row.webPath, row.olderWebPath].compactMap(\.self) }

    /// The name on the wire: that of the case with its first letter raised.
    package var name: String {
        switch self {
        case .healthCheck: "Check"
        case .healthWatch: "Watch"
        case .healthList: "List"
        default: "\(self)".prefix(1).uppercased() + "\(self)".dropFirst()
        }
    }

    /// `/package.Service/Method`.
    package var path: String { Self.paths[rawValue] }

    /// By raw value.
    package static let paths = allCases.map { "/\($0.service.rawValue)/\($0.name)" }
}
