/// A way in which some releases of etcd apply a request otherwise than this server (docs/protocol/peers.md).
///
/// Entries of the log contain the raw values (`EtcdDifferences`), so a new case goes at the end.
///
/// Source: rpc.proto, raft_internal.proto, raft.proto, etcdserver/apply*.go and auth/ of each release.
package enum EtcdDifference: UInt64, CaseIterable, Sendable {
    case keepingPut, heldRole, openEndedPermission, rootRemoval, longLease
    case nestedTransaction, wideComparison, missingOperand, leasePermission, corruptAlarm
    case learner, noPassword, leaseCheckpoint
    case failingRange, nestedPutWithoutSpace, nestedPermission, putPermission, permissionUnderAlarm
    case twoAlarms, reversedPermission, expiryDuringAuthChange, updatedLearner
    case reversedRange, keepingDeletedKey

    /// A sentence for the operator.
    package var text: String { row.text }

    var releases: [Range<ClusterVersion>] { row.releases }

    private var row: (releases: [Range<ClusterVersion>], text: String) {
        switch self {
        case .keepingPut: (before(2), "A put has no ignore_value and no ignore_lease.")
        case .heldRole: (before(2), "A deleted role stays with the users that have it.")
        case .openEndedPermission: (before(2), "Permissions know no range from a key to the end.")
        case .rootRemoval: (before(2), "The user root and its role can be removed under authentication.")
        case .longLease: (before(2), "The TTL of a lease has no limit.")
        case .nestedTransaction: (before(3), "A Txn cannot contain a Txn.")
        case .wideComparison: (before(3), "A Txn cannot compare a range of keys or a lease.")
        case .missingOperand: (before(3), "A comparison without a value for its target finds both equal.")
        case .leasePermission: (before(3), "Using or revoking a lease needs no permission for its keys.")
        case .corruptAlarm: (before(3), "The alarm CORRUPT has no effect.")
        case .learner: (before(4), "There are no learners.")
        case .noPassword: (before(4), "A user without a password can log in with the empty one.")
        case .leaseCheckpoint: (before(4), "There are no lease checkpoints.")
        case .failingRange:
            (
                before(7),
                "A Txn that writes and has a Range that must fail is refused only by the member that was "
                    + "asked."
            )
        case .nestedPutWithoutSpace:
            (
                [v(3)..<v(5, 33), v(6)..<v(6, 14), v(7)..<v(7, 1)],
                "A put in a nested Txn is applied despite the alarm NOSPACE."
            )
        case .nestedPermission:
            (
                [v(3)..<v(4, 42), v(5)..<v(5, 28), v(6)..<v(6, 9)],
                "The operations of a nested Txn are applied without permission."
            )
        case .putPermission:
            (
                [v(1)..<v(4, 44), v(5)..<v(5, 30), v(6)..<v(6, 11)],
                "A put in a Txn needs no permission for its prev_kv or for the keys of its lease."
            )
        case .permissionUnderAlarm:
            (
                [v(1)..<v(5, 36)],
                "Under the alarm NOSPACE or CORRUPT, requests need no permission: any user can make itself "
                    + "root."
            )
        case .twoAlarms: ([v(3)..<v(6)], "Disarming one of the alarms NOSPACE and CORRUPT lifts both.")
        case .reversedPermission:
            ([v(1)..<v(4, 25), v(5)..<v(5, 8)], "A permission for an empty or reversed range is granted.")
        case .expiryDuringAuthChange:
            (
                [v(4, 27)..<v(5, 10)],
                "A lease that ends while a user or role changes may lose its keys on one kind of member only."
            )
        case .updatedLearner:
            (
                [v(4)..<v(5, 31), v(6)..<v(6, 12)],
                "After `member update` of a learner, it no longer counts as one and cannot be promoted."
            )
        case .reversedRange:
            (before(8), "A Txn with an empty or reversed range may be denied to any user but root.")
        case .keepingDeletedKey:
            (
                [v(2)..<v(8)],
                "A Txn that deletes a key and then puts it with ignore_value or ignore_lease ends the member."
            )
        }
    }

    private func before(_ minor: Int) -> [Range<ClusterVersion>] { [v(1)..<v(minor)] }

    private func v(_ minor: Int, _ patch: Int = 0) -> ClusterVersion {
        ClusterVersion(major: 3, minor: minor, patch: patch)
    }
}

/// The differences on which the result of one request depends.
///
/// Such a request is proposed only while no etcd that has one of them takes part. Its entry lists them, so
/// that an etcd which comes later gets a snapshot instead (`EtcdRelease.canApply`).
package struct EtcdDifferences: OptionSet, Sendable {
    /// The field of an InternalRaftRequest that has them. etcd and earlier releases pass over it.
    package static let fieldNumber = 20_000

    package let rawValue: UInt64

    package init(rawValue: UInt64) { self.rawValue = rawValue }

    package init(_ difference: EtcdDifference, if applies: Bool = true) {
        rawValue = applies ? 1 << difference.rawValue : 0
    }

    /// The first of them that the release has.
    func first(of release: EtcdRelease) -> EtcdDifference? {
        isEmpty ? nil : EtcdDifference.allCases.first { contains(Self($0)) && release.has($0) }
    }
}
