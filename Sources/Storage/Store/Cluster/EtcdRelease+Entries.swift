import EtcdAPI
import Raft
import SwiftProtobuf
import Wire

extension EtcdRelease {
    /// Whether this release can be given the entry. Most entries that it cannot apply end it, also at every
    /// later start.
    ///
    ///     entry                                          is not for etcd
    ///     one that lists `EtcdDifferences`               with one of them
    ///     a learner, a lease checkpoint                  before 3.4
    ///     a request that 3.5 has added                   before 3.5
    ///     the hash of a password without the password    before 3.5
    ///     a cluster version                              of a lower version
    ///     a v2 request for attributes or the version     from 3.7 on
    ///     any other v2 request                           from 3.6 on
    ///
    /// Source: `applyEntryNormal` in etcd server/etcdserver/server.go of each version.
    package func canApply(_ entry: Entry) -> Bool {
        if entry.data.isEmpty { return true }
        // The span does not outlive the entry.
        let bytes = unsafe entry.data.span.bytes
        guard entry.kind == .normal else {
            switch try? MembershipChange.decode(bytes).change {
            case .add(let member): return !(member.isLearner && has(.learner))
            case .promote: return !has(.learner)
            case .remove, .update, nil: return true
            }
        }
        guard let request = try? EntryRequest(decoding: bytes), request.differences.first(of: self) == nil
        else { return false }
        func isAtLeast(_ minor: Int) -> Bool { version >= ClusterVersion(major: 3, minor: minor) }
        func reaches(_ text: String) -> Bool {
            ClusterVersion(text).map { ($0.major, $0.minor) <= (version.major, version.minor) } ?? true
        }
        if let at = request.version2Range(in: bytes) {
            guard let bare = try? V2Request(serializedBytes: bytes.copied(at)) else { return false }
            guard bare.method == "PUT", bare.path.hasPrefix("/0/") else { return !isAtLeast(6) }
            return !isAtLeast(7) && (bare.path != "/0/version" || reaches(bare.val))
        }
        switch request.kind {
        case .clusterVersionSet:
            let wanted = try? MembershipClusterVersionSetRequest(serializedBytes: bytes.copied(request.at))
            return isAtLeast(5) && reaches(wanted?.ver ?? "")
        case .clusterMemberAttrSet, .downgradeInfoSet, .authStatus: return isAtLeast(5)
        case .authUserAdd, .authUserChangePassword:
            return isAtLeast(5) || PasswordFields(request, in: bytes)?.isWithheld != true
        case .downgradeVersionTest: return isAtLeast(6)
        case .leaseCheckpoint: return !has(.leaseCheckpoint)
        default: return request.kind != nil
        }
    }

    /// Whether an entry of a user may raise the auth revision when it is applied a second time.
    package static func raisesAuthRevisionAgain(entry bytes: borrowing RawSpan) -> Bool {
        guard let request = try? EntryRequest(decoding: bytes), !request.username.isEmpty else {
            return false
        }
        switch request.kind {
        case .authDisable, .authUserDelete, .authUserChangePassword, .authUserRevokeRole, .authRoleDelete,
            .authRoleGrantPermission:
            return true
        default: return false
        }
    }
}

extension EntryRequest {
    /// Where a request of the v2 API lies in the bytes of this entry, bare or wrapped; nil if there is none.
    func version2Range(in bytes: borrowing RawSpan) -> Range<Int>? {
        if !hasHeader, BareRequest(decoding: bytes) != nil { return 0..<bytes.byteCount }
        return kind == .v2 ? at : nil
    }
}
