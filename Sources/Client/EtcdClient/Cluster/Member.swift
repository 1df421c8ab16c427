import EtcdAPI

/// The number of a member, written in hexadecimal digits as etcd's tools have it.
public struct MemberID: RawRepresentable, Hashable, Sendable, CustomStringConvertible {
    public let rawValue: UInt64

    public init(rawValue: UInt64) { self.rawValue = rawValue }

    public var description: String { String(rawValue, radix: 16) }
}

/// A member of the cluster.
public struct Member: Hashable, Sendable {
    public let id: MemberID
    /// Empty until it has started for the first time.
    public let name: String
    /// Where the other members reach it, and where clients do.
    public let peerURLs: [String]
    public let clientURLs: [String]
    /// It follows, and has no vote.
    public let isLearner: Bool

    init(_ member: EtcdAPI.Member) {
        id = MemberID(rawValue: member.id)
        name = member.name
        peerURLs = member.peerUrls
        clientURLs = member.clientUrls
        isLearner = member.isLearner
    }
}

/// The members of the cluster.
extension Client {
    public func members() async throws(EtcdError) -> [Member] {
        var request = MemberListRequest()
        request.linearizable = true
        let response: MemberListResponse = try await ask(.memberList, request)
        return response.members.map(Member.init)
    }

    /// Makes room for a member, which can then be started with `--initial-cluster-state=existing`.
    public func addMember(peerURLs: [String], asLearner: Bool = false) async throws(EtcdError) -> Member {
        var request = MemberAddRequest()
        request.peerUrls = peerURLs
        request.isLearner = asLearner
        let response: MemberAddResponse = try await ask(.memberAdd, request)
        return Member(response.member)
    }

    public func removeMember(_ member: MemberID) async throws(EtcdError) {
        var request = MemberRemoveRequest()
        request.id = member.rawValue
        let _: MemberRemoveResponse = try await ask(.memberRemove, request)
    }

    /// Tells the others where a member is from now on.
    public func updateMember(_ member: MemberID, peerURLs: [String]) async throws(EtcdError) {
        var request = MemberUpdateRequest()
        request.id = member.rawValue
        request.peerUrls = peerURLs
        let _: MemberUpdateResponse = try await ask(.memberUpdate, request)
    }

    /// Gives a learner its vote.
    public func promoteMember(_ member: MemberID) async throws(EtcdError) {
        var request = MemberPromoteRequest()
        request.id = member.rawValue
        let _: MemberPromoteResponse = try await ask(.memberPromote, request)
    }
}
