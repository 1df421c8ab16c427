import HTTP
import Raft
import Store

/// What only the leader can do and no log entry carries: another member asks it over its peer port.
package enum LeaderQuery: Equatable, Sendable {
    case keepAlive(lease: Int64)
    case timeToLive(lease: Int64, wantsKeys: Bool)
    case promote(MemberID, token: [UInt8]? = nil)
    case change(MembershipRequest, token: [UInt8]? = nil)

    package var changesMembership: Bool {
        switch self {
        case .keepAlive, .timeToLive: false
        case .promote, .change: true
        }
    }

    /// The token of the client for which a change of the membership is asked, while authentication is on.
    package var token: [UInt8]? {
        switch self {
        case .keepAlive, .timeToLive: nil
        case .promote(_, let token), .change(_, let token): token
        }
    }
}

/// A change of the membership that the leader is to judge (`MembershipGuard`) and to propose.
package struct MembershipRequest: Equatable, Sendable {
    /// Of the entry: by it the member that was asked knows its client's answer when it applies the change.
    package var id: UInt64
    package var change: MembershipChange
    package var rules: MembershipRules

    package init(id: UInt64, change: MembershipChange, rules: MembershipRules) {
        self.id = id
        self.change = change
        self.rules = rules
    }
}

/// How a request to the leader ended.
package enum LeaderAnswer: Equatable, Sendable {
    /// The lease's full TTL, in seconds.
    case renewed(ttl: Int64)
    case timeToLive(Lessor.TimeToLive)
    /// The promotion was applied: all members as the leader sees them, by ascending id.
    case members([ClusterMember])
    /// The change is in the log, or on its way there; `note`: for the log of the member that was asked.
    case proposed(note: String?)
    case failed(Failure)

    package enum Failure: Equatable, Sendable {
        case leaseNotFound
        case memberNotFound
        case memberNotLearner
        case learnerNotReady
        /// The leader did not apply in time what it had committed.
        case applyTooSlow
        /// No leader was known, or none could be reached, for the request timeout.
        case timedOut
        /// Who was asked leads no more: the next leader is to be asked.
        case notLeading
        /// The leader leaves the change to the member that asks: it is of an earlier version and does not
        /// know the request, or it cannot tell who the client is.
        case notServed
        /// What the client is to be told.
        case refused(GRPCStatus)
        /// The leader's own words.
        case other(String)
    }
}

extension GRPCStatus {
    /// What a client of this member is told when the leader refused.
    package init(leader failure: LeaderAnswer.Failure) {
        self =
            switch failure {
            case .leaseNotFound: GRPCStatus(.leaseNotFound)
            case .memberNotFound: GRPCStatus(.memberNotFound)
            case .memberNotLearner: GRPCStatus(.memberNotLearner)
            case .learnerNotReady: .learnerNotReady
            case .applyTooSlow: .applyTooSlow
            case .timedOut: .requestTimedOut
            case .notLeading: .noLeader
            case .notServed: GRPCStatus(.unknown, "the leader does not know this request")
            case .refused(let status): status
            // The page for promotions tells texts alone.
            case .other(GRPCStatus.unhealthyCluster.message): .unhealthyCluster
            case .other(let text):
                [GRPCStatus(.invalidAuthToken), GRPCStatus(.authOldRevision), GRPCStatus(.permissionDenied)]
                    .first { $0.message == text } ?? GRPCStatus(.unknown, text)
            }
    }
}
