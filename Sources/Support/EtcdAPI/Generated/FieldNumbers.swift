// Written by tools/generate-schema from Sources/Support/EtcdAPI/Protos; do not edit.

extension UserAddOptions {
    package enum Field {
        package static let noPassword = 1
    }
}
extension User {
    package enum Field {
        package static let name = 1
        package static let password = 2
        package static let roles = 3
        package static let options = 4
    }
}
extension Permission {
    package enum Field {
        package static let permType = 1
        package static let key = 2
        package static let rangeEnd = 3
    }
}
extension Role {
    package enum Field {
        package static let name = 1
        package static let keyPermission = 2
    }
}
extension KeyValue {
    package enum Field {
        package static let key = 1
        package static let createRevision = 2
        package static let modRevision = 3
        package static let version = 4
        package static let value = 5
        package static let lease = 6
    }
}
extension Event {
    package enum Field {
        package static let type = 1
        package static let kv = 2
        package static let prevKv = 3
    }
}
extension ResponseHeader {
    package enum Field {
        package static let clusterID = 1
        package static let memberID = 2
        package static let revision = 3
        package static let raftTerm = 4
    }
}
extension CampaignRequest {
    package enum Field {
        package static let name = 1
        package static let lease = 2
        package static let value = 3
    }
}
extension CampaignResponse {
    package enum Field {
        package static let header = 1
        package static let leader = 2
    }
}
extension LeaderKey {
    package enum Field {
        package static let name = 1
        package static let key = 2
        package static let rev = 3
        package static let lease = 4
    }
}
extension LeaderRequest {
    package enum Field {
        package static let name = 1
    }
}
extension LeaderResponse {
    package enum Field {
        package static let header = 1
        package static let kv = 2
    }
}
extension ResignRequest {
    package enum Field {
        package static let leader = 1
    }
}
extension ResignResponse {
    package enum Field {
        package static let header = 1
    }
}
extension ProclaimRequest {
    package enum Field {
        package static let leader = 1
        package static let value = 2
    }
}
extension ProclaimResponse {
    package enum Field {
        package static let header = 1
    }
}
extension HealthCheckRequest {
    package enum Field {
        package static let service = 1
    }
}
extension HealthCheckResponse {
    package enum Field {
        package static let status = 1
    }
}
extension HealthListResponse {
    package enum Field {
        package static let statuses = 1
    }
}
extension LeaseGrantRequest {
    package enum Field {
        package static let ttl = 1
        package static let id = 2
    }
}
extension LeaseGrantResponse {
    package enum Field {
        package static let header = 1
        package static let id = 2
        package static let ttl = 3
        package static let error = 4
    }
}
extension LeaseRevokeRequest {
    package enum Field {
        package static let id = 1
    }
}
extension LeaseRevokeResponse {
    package enum Field {
        package static let header = 1
    }
}
extension LeaseCheckpoint {
    package enum Field {
        package static let id = 1
        package static let remainingTTL = 2
    }
}
extension LeaseCheckpointRequest {
    package enum Field {
        package static let checkpoints = 1
    }
}
extension LeaseCheckpointResponse {
    package enum Field {
        package static let header = 1
    }
}
extension LeaseKeepAliveRequest {
    package enum Field {
        package static let id = 1
    }
}
extension LeaseKeepAliveResponse {
    package enum Field {
        package static let header = 1
        package static let id = 2
        package static let ttl = 3
    }
}
extension LeaseTimeToLiveRequest {
    package enum Field {
        package static let id = 1
        package static let keys = 2
    }
}
extension LeaseTimeToLiveResponse {
    package enum Field {
        package static let header = 1
        package static let id = 2
        package static let ttl = 3
        package static let grantedTTL = 4
        package static let keys = 5
    }
}
extension LeaseStatus {
    package enum Field {
        package static let id = 1
    }
}
extension LeaseLeasesResponse {
    package enum Field {
        package static let header = 1
        package static let leases = 2
    }
}
extension Lease {
    package enum Field {
        package static let id = 1
        package static let ttl = 2
        package static let remainingTTL = 3
    }
}
extension LeaseInternalRequest {
    package enum Field {
        package static let leaseTimeToLiveRequest = 1
    }
}
extension LeaseInternalResponse {
    package enum Field {
        package static let leaseTimeToLiveResponse = 1
    }
}
extension LockRequest {
    package enum Field {
        package static let name = 1
        package static let lease = 2
    }
}
extension LockResponse {
    package enum Field {
        package static let header = 1
        package static let key = 2
    }
}
extension UnlockRequest {
    package enum Field {
        package static let key = 1
    }
}
extension UnlockResponse {
    package enum Field {
        package static let header = 1
    }
}
extension MembershipRaftAttributes {
    package enum Field {
        package static let peerURLs = 1
        package static let isLearner = 2
    }
}
extension MembershipAttributes {
    package enum Field {
        package static let name = 1
        package static let clientURLs = 2
    }
}
extension MembershipMember {
    package enum Field {
        package static let id = 1
        package static let raftAttributes = 2
        package static let memberAttributes = 3
    }
}
extension MembershipClusterVersionSetRequest {
    package enum Field {
        package static let ver = 1
    }
}
extension MembershipClusterMemberAttrSetRequest {
    package enum Field {
        package static let memberID = 1
        package static let memberAttributes = 2
    }
}
extension MembershipDowngradeInfoSetRequest {
    package enum Field {
        package static let enabled = 1
        package static let ver = 2
    }
}
extension AuthenticateRequest {
    package enum Field {
        package static let name = 1
        package static let password = 2
    }
}
extension AuthUserAddRequest {
    package enum Field {
        package static let name = 1
        package static let password = 2
        package static let options = 3
        package static let hashedPassword = 4
    }
}
extension AuthUserGetRequest {
    package enum Field {
        package static let name = 1
    }
}
extension AuthUserDeleteRequest {
    package enum Field {
        package static let name = 1
    }
}
extension AuthUserChangePasswordRequest {
    package enum Field {
        package static let name = 1
        package static let password = 2
        package static let hashedPassword = 3
    }
}
extension AuthUserGrantRoleRequest {
    package enum Field {
        package static let user = 1
        package static let role = 2
    }
}
extension AuthUserRevokeRoleRequest {
    package enum Field {
        package static let name = 1
        package static let role = 2
    }
}
extension AuthRoleAddRequest {
    package enum Field {
        package static let name = 1
    }
}
extension AuthRoleGetRequest {
    package enum Field {
        package static let role = 1
    }
}
extension AuthRoleDeleteRequest {
    package enum Field {
        package static let role = 1
    }
}
extension AuthRoleGrantPermissionRequest {
    package enum Field {
        package static let name = 1
        package static let perm = 2
    }
}
extension AuthRoleRevokePermissionRequest {
    package enum Field {
        package static let role = 1
        package static let key = 2
        package static let rangeEnd = 3
    }
}
extension AuthEnableResponse {
    package enum Field {
        package static let header = 1
    }
}
extension AuthDisableResponse {
    package enum Field {
        package static let header = 1
    }
}
extension AuthStatusResponse {
    package enum Field {
        package static let header = 1
        package static let enabled = 2
        package static let authRevision = 3
    }
}
extension AuthenticateResponse {
    package enum Field {
        package static let header = 1
        package static let token = 2
    }
}
extension AuthUserAddResponse {
    package enum Field {
        package static let header = 1
    }
}
extension AuthUserGetResponse {
    package enum Field {
        package static let header = 1
        package static let roles = 2
    }
}
extension AuthUserDeleteResponse {
    package enum Field {
        package static let header = 1
    }
}
extension AuthUserChangePasswordResponse {
    package enum Field {
        package static let header = 1
    }
}
extension AuthUserGrantRoleResponse {
    package enum Field {
        package static let header = 1
    }
}
extension AuthUserRevokeRoleResponse {
    package enum Field {
        package static let header = 1
    }
}
extension AuthRoleAddResponse {
    package enum Field {
        package static let header = 1
    }
}
extension AuthRoleGetResponse {
    package enum Field {
        package static let header = 1
        package static let perm = 2
    }
}
extension AuthRoleListResponse {
    package enum Field {
        package static let header = 1
        package static let roles = 2
    }
}
extension AuthUserListResponse {
    package enum Field {
        package static let header = 1
        package static let users = 2
    }
}
extension AuthRoleDeleteResponse {
    package enum Field {
        package static let header = 1
    }
}
extension AuthRoleGrantPermissionResponse {
    package enum Field {
        package static let header = 1
    }
}
extension AuthRoleRevokePermissionResponse {
    package enum Field {
        package static let header = 1
    }
}
extension RangeRequest {
    package enum Field {
        package static let key = 1
        package static let rangeEnd = 2
        package static let limit = 3
        package static let revision = 4
        package static let sortOrder = 5
        package static let sortTarget = 6
        package static let serializable = 7
        package static let keysOnly = 8
        package static let countOnly = 9
        package static let minModRevision = 10
        package static let maxModRevision = 11
        package static let minCreateRevision = 12
        package static let maxCreateRevision = 13
    }
}
extension RangeResponse {
    package enum Field {
        package static let header = 1
        package static let kvs = 2
        package static let more = 3
        package static let count = 4
    }
}
extension RangeStreamResponse {
    package enum Field {
        package static let rangeResponse = 1
    }
}
extension PutRequest {
    package enum Field {
        package static let key = 1
        package static let value = 2
        package static let lease = 3
        package static let prevKv = 4
        package static let ignoreValue = 5
        package static let ignoreLease = 6
    }
}
extension PutResponse {
    package enum Field {
        package static let header = 1
        package static let prevKv = 2
    }
}
extension DeleteRangeRequest {
    package enum Field {
        package static let key = 1
        package static let rangeEnd = 2
        package static let prevKv = 3
    }
}
extension DeleteRangeResponse {
    package enum Field {
        package static let header = 1
        package static let deleted = 2
        package static let prevKvs = 3
    }
}
extension RequestOp {
    package enum Field {
        package static let requestRange = 1
        package static let requestPut = 2
        package static let requestDeleteRange = 3
        package static let requestTxn = 4
    }
}
extension ResponseOp {
    package enum Field {
        package static let responseRange = 1
        package static let responsePut = 2
        package static let responseDeleteRange = 3
        package static let responseTxn = 4
    }
}
extension Compare {
    package enum Field {
        package static let result = 1
        package static let target = 2
        package static let key = 3
        package static let version = 4
        package static let createRevision = 5
        package static let modRevision = 6
        package static let value = 7
        package static let lease = 8
        package static let rangeEnd = 64
    }
}
extension TxnRequest {
    package enum Field {
        package static let compare = 1
        package static let success = 2
        package static let failure = 3
    }
}
extension TxnResponse {
    package enum Field {
        package static let header = 1
        package static let succeeded = 2
        package static let responses = 3
    }
}
extension CompactionRequest {
    package enum Field {
        package static let revision = 1
        package static let physical = 2
    }
}
extension CompactionResponse {
    package enum Field {
        package static let header = 1
    }
}
extension AlarmRequest {
    package enum Field {
        package static let action = 1
        package static let memberID = 2
        package static let alarm = 3
    }
}
extension AlarmMember {
    package enum Field {
        package static let memberID = 1
        package static let alarm = 2
    }
}
extension AlarmResponse {
    package enum Field {
        package static let header = 1
        package static let alarms = 2
    }
}
extension StatusResponse {
    package enum Field {
        package static let header = 1
        package static let version = 2
        package static let dbSize = 3
        package static let leader = 4
        package static let raftIndex = 5
        package static let raftTerm = 6
        package static let raftAppliedIndex = 7
        package static let errors = 8
        package static let dbSizeInUse = 9
        package static let isLearner = 10
        package static let storageVersion = 11
        package static let dbSizeQuota = 12
        package static let downgradeInfo = 13
    }
}
extension DowngradeInfo {
    package enum Field {
        package static let enabled = 1
        package static let targetVersion = 2
    }
}
extension DefragmentResponse {
    package enum Field {
        package static let header = 1
    }
}
extension HashResponse {
    package enum Field {
        package static let header = 1
        package static let hash = 2
    }
}
extension HashKVRequest {
    package enum Field {
        package static let revision = 1
    }
}
extension HashKVResponse {
    package enum Field {
        package static let header = 1
        package static let hash = 2
        package static let compactRevision = 3
        package static let hashRevision = 4
    }
}
extension SnapshotResponse {
    package enum Field {
        package static let header = 1
        package static let remainingBytes = 2
        package static let blob = 3
        package static let version = 4
    }
}
extension MoveLeaderRequest {
    package enum Field {
        package static let targetID = 1
    }
}
extension MoveLeaderResponse {
    package enum Field {
        package static let header = 1
    }
}
extension DowngradeRequest {
    package enum Field {
        package static let action = 1
        package static let version = 2
    }
}
extension DowngradeResponse {
    package enum Field {
        package static let header = 1
        package static let version = 2
    }
}
extension DowngradeVersionTestRequest {
    package enum Field {
        package static let ver = 1
    }
}
extension V2Request {
    package enum Field {
        package static let id = 1
        package static let method = 2
        package static let path = 3
        package static let val = 4
        package static let dir = 5
        package static let prevValue = 6
        package static let prevIndex = 7
        package static let prevExist = 8
        package static let expiration = 9
        package static let wait = 10
        package static let since = 11
        package static let recursive = 12
        package static let sorted = 13
        package static let quorum = 14
        package static let time = 15
        package static let stream = 16
        package static let refresh = 17
    }
}
extension RequestHeader {
    package enum Field {
        package static let id = 1
        package static let username = 2
        package static let authRevision = 3
    }
}
extension InternalRaftRequest {
    package enum Field {
        package static let header = 100
        package static let id = 1
        package static let v2 = 2
        package static let range = 3
        package static let put = 4
        package static let deleteRange = 5
        package static let txn = 6
        package static let compaction = 7
        package static let leaseGrant = 8
        package static let leaseRevoke = 9
        package static let alarm = 10
        package static let leaseCheckpoint = 11
        package static let authEnable = 1000
        package static let authDisable = 1011
        package static let authenticate = 1012
        package static let authStatus = 1013
        package static let authUserAdd = 1100
        package static let authUserDelete = 1101
        package static let authUserGet = 1102
        package static let authUserChangePassword = 1103
        package static let authUserGrantRole = 1104
        package static let authUserRevokeRole = 1105
        package static let authUserList = 1106
        package static let authRoleList = 1107
        package static let authRoleAdd = 1200
        package static let authRoleDelete = 1201
        package static let authRoleGet = 1202
        package static let authRoleGrantPermission = 1203
        package static let authRoleRevokePermission = 1204
        package static let clusterVersionSet = 1300
        package static let clusterMemberAttrSet = 1301
        package static let downgradeInfoSet = 1302
        package static let downgradeVersionTest = 9900
    }
}
extension InternalAuthenticateRequest {
    package enum Field {
        package static let name = 1
        package static let password = 2
        package static let simpleToken = 3
    }
}
extension Member {
    package enum Field {
        package static let id = 1
        package static let name = 2
        package static let peerURLs = 3
        package static let clientURLs = 4
        package static let isLearner = 5
    }
}
extension MemberAddRequest {
    package enum Field {
        package static let peerURLs = 1
        package static let isLearner = 2
    }
}
extension MemberAddResponse {
    package enum Field {
        package static let header = 1
        package static let member = 2
        package static let members = 3
    }
}
extension MemberRemoveRequest {
    package enum Field {
        package static let id = 1
    }
}
extension MemberRemoveResponse {
    package enum Field {
        package static let header = 1
        package static let members = 2
    }
}
extension MemberUpdateRequest {
    package enum Field {
        package static let id = 1
        package static let peerURLs = 2
    }
}
extension MemberUpdateResponse {
    package enum Field {
        package static let header = 1
        package static let members = 2
    }
}
extension MemberListRequest {
    package enum Field {
        package static let linearizable = 1
    }
}
extension MemberListResponse {
    package enum Field {
        package static let header = 1
        package static let members = 2
    }
}
extension MemberPromoteRequest {
    package enum Field {
        package static let id = 1
    }
}
extension MemberPromoteResponse {
    package enum Field {
        package static let header = 1
        package static let members = 2
    }
}
extension WatchRequest {
    package enum Field {
        package static let createRequest = 1
        package static let cancelRequest = 2
        package static let progressRequest = 3
    }
}
extension WatchCreateRequest {
    package enum Field {
        package static let key = 1
        package static let rangeEnd = 2
        package static let startRevision = 3
        package static let progressNotify = 4
        package static let filters = 5
        package static let prevKv = 6
        package static let watchID = 7
        package static let fragment = 8
    }
}
extension WatchCancelRequest {
    package enum Field {
        package static let watchID = 1
    }
}
extension WatchResponse {
    package enum Field {
        package static let header = 1
        package static let watchID = 2
        package static let created = 3
        package static let canceled = 4
        package static let compactRevision = 5
        package static let cancelReason = 6
        package static let fragment = 7
        package static let events = 11
    }
}
extension ClientsRequest {
    package enum Field {
        package static let withConnections = 1
        package static let withLeases = 2
        package static let holdersOf = 3
        package static let ageOf = 4
    }
}
extension ClientsResponse {
    package enum Field {
        package static let clients = 1
        package static let inflightBytes = 2
        package static let inflightBytesMax = 3
        package static let damagedKeys = 4
        package static let connections = 5
        package static let connectionCount = 6
        package static let leaseOwners = 7
        package static let leases = 8
        package static let holders = 9
        package static let failedHandshakes = 10
        package static let revisionAge = 11
    }
}
extension HandshakeRow {
    package enum Field {
        package static let host = 1
        package static let cause = 2
        package static let error = 3
        package static let count = 4
        package static let secondsAgo = 5
        package static let isOfAsker = 6
    }
}
extension CallerRow {
    package enum Field {
        package static let user = 1
        package static let certificate = 2
        package static let remote = 3
    }
}
extension ConnectionRow {
    package enum Field {
        package static let caller = 1
        package static let issuer = 2
        package static let expiry = 3
        package static let refusal = 4
        package static let formerAuthority = 5
        package static let calls = 6
        package static let watches = 7
    }
}
extension LeaseOwnerRow {
    package enum Field {
        package static let caller = 1
        package static let leases = 2
        package static let keyless = 3
    }
}
extension HolderRow {
    package enum Field {
        package static let lease = 1
        package static let caller = 2
        package static let secondsAgo = 3
    }
}
extension DamagedKeyRow {
    package enum Field {
        package static let key = 1
        package static let revision = 2
        package static let isPresent = 3
    }
}
extension ClientRow {
    package enum Field {
        package static let kind = 1
        package static let name = 2
        package static let remote = 3
        package static let connections = 4
        package static let watches = 5
        package static let inflightBytes = 6
        package static let perSecond = 7
        package static let total = 8
    }
}
extension ClientCounts {
    package enum Field {
        package static let seconds = 1
        package static let calls = 2
        package static let receivedBytes = 3
        package static let sentBytes = 4
        package static let refusals = 5
    }
}
extension PrefixesRequest {
    package enum Field {
        package static let prefix = 1
        package static let depth = 2
    }
}
extension PrefixesResponse {
    package enum Field {
        package static let prefixes = 1
    }
}
extension PrefixRow {
    package enum Field {
        package static let prefix = 1
        package static let keys = 2
        package static let bytes = 3
        package static let writes = 4
        package static let historyBytes = 5
    }
}
