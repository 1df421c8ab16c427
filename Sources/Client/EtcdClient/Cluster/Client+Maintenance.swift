import EtcdAPI

/// How a member is.
public struct MemberStatus: Sendable {
    public let member: MemberID
    /// Nil: it knows of no leader.
    public let leader: MemberID?
    public let isLearner: Bool
    public let version: String
    /// The revision of its keys.
    public let revision: Int64
    public let raftTerm: UInt64
    /// The last entry of its log, and the last that its keys hold.
    public let raftIndex: UInt64
    public let raftAppliedIndex: UInt64
    /// Bytes of its database: on disk, and without free pages.
    public let databaseSize: Int64
    public let databaseSizeInUse: Int64
    /// What is wrong, in the server's words.
    public let errors: [String]

    init(_ status: StatusResponse) {
        member = MemberID(rawValue: status.header.memberID)
        leader = status.leader == 0 ? nil : MemberID(rawValue: status.leader)
        isLearner = status.isLearner
        version = status.version
        revision = status.header.revision
        raftTerm = status.raftTerm
        raftIndex = status.raftIndex
        raftAppliedIndex = status.raftAppliedIndex
        databaseSize = status.dbSize
        databaseSizeInUse = status.dbSizeInUse
        errors = status.errors
    }
}

/// Why a cluster takes no writes.
public struct Alarm: Hashable, Sendable {
    public enum Kind: Sendable {
        /// The database is as large as it may be (`--quota-backend-bytes`).
        case noSpace
        /// The member's data differs from the others'.
        case corrupt
    }

    public let member: MemberID
    public let kind: Kind

    init?(_ alarm: AlarmMember) {
        switch alarm.alarm {
        case .nospace: kind = .noSpace
        case .corrupt: kind = .corrupt
        default: return nil
        }
        member = MemberID(rawValue: alarm.memberID)
    }
}

/// Care of the members. What is about one of them is asked of the member that the client is connected to:
/// make a client of that one endpoint (`only`).
extension Client {
    /// A client of one endpoint, like this one otherwise.
    public func only(_ endpoint: String) throws(EtcdError) -> Client {
        var configuration = transport.configuration
        configuration.endpoints = [endpoint]
        return try Client(configuration)
    }

    /// How the member asked is.
    public func status() async throws(EtcdError) -> MemberStatus {
        MemberStatus(try await ask(.status, StatusRequest()))
    }

    public func alarms() async throws(EtcdError) -> [Alarm] {
        let response: AlarmResponse = try await ask(.alarm, AlarmRequest())
        return response.alarms.compactMap(Alarm.init)
    }

    /// Ends an alarm whose cause is gone.
    public func disarm(_ alarm: Alarm) async throws(EtcdError) {
        var request = AlarmRequest()
        request.action = .deactivate
        request.memberID = alarm.member.rawValue
        request.alarm = alarm.kind == .noSpace ? .nospace : .corrupt
        let _: AlarmResponse = try await ask(.alarm, request)
    }

    /// Rewrites the database of the member asked without its free pages. It answers nobody else meanwhile.
    ///
    /// `timeout`: nil: as long as it takes.
    public func defragment(timeout: Duration? = nil) async throws(EtcdError) {
        let _: DefragmentResponse = try await ask(.defragment, DefragmentRequest(), timeout: .some(timeout))
    }

    /// A checksum of the keys of the member asked, up to `revision`, or all: equal members have equal ones.
    public func hash(at revision: Int64 = 0) async throws(EtcdError) -> UInt32 {
        var request = HashKVRequest()
        request.revision = revision
        let response: HashKVResponse = try await ask(.hashKV, request)
        return response.hash
    }

    /// Lets another member lead; the member asked must be the leader.
    public func moveLeader(to member: MemberID) async throws(EtcdError) {
        var request = MoveLeaderRequest()
        request.targetID = member.rawValue
        let _: MoveLeaderResponse = try await ask(.moveLeader, request)
    }

    /// The database of the member asked, to be written to a file one part after the other.
    public func snapshot() async throws(EtcdError) -> Snapshot {
        let reader = StreamReader(self, .snapshot, [[]])
        try await reader.open()
        return Snapshot(reader: reader)
    }
}
