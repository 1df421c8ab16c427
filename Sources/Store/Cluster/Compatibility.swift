import Raft

/// The program that another member runs, as its streams tell.
package struct PeerProgram: Sendable, Equatable {
    package var isEtcd: Bool
    /// The version of the program, with its patch number. A member of this server may tell a lower one.
    package var version: ClusterVersion

    package init(isEtcd: Bool, version: ClusterVersion) {
        self.isEtcd = isEtcd
        self.version = version
    }

    /// Whether it is this server in a release that can be of any cluster version. Earlier ones are 3.5.
    package var isThisRelease: Bool { !isEtcd && version >= .newest }
}

/// What a member has to allow for when it proposes an entry, because every other member must be able to apply
/// it (docs/protocol/peers.md).
///
/// It depends on connections, so it must never decide what an entry does.
package struct Compatibility: Sendable {
    private let clusterVersion: ClusterVersion?
    private let programs: [PeerProgram?]
    /// Whether a member runs etcd, or did so when it was last heard of.
    package let hasEtcd: Bool

    /// The version of a cluster whose members have never all answered.
    package static let provisionalVersion = ClusterVersion(major: 3, minor: 0)

    /// `programs` has every other member, with nil for one that is not connected.
    package init(_ membership: Membership, programs: [MemberID: PeerProgram?]) {
        clusterVersion = membership.clusterVersion
        self.programs = Array(programs.values)
        hasEtcd = membership.hasEtcd || programs.values.contains { $0?.isEtcd == true }
    }

    /// Whether a member may run etcd 3.4, which ends on every kind of request that 3.5 added.
    package var mayHaveEtcd3_4: Bool {
        if let clusterVersion, clusterVersion > Self.provisionalVersion { return clusterVersion < .v3_5 }
        // No cluster has both 3.4 and 3.7, and 3.7 ends on the entries that only 3.4 needs.
        if programs.contains(where: { $0.map { $0.isEtcd && $0.version >= .v3_7 } ?? false }) { return false }
        return programs.contains { $0.map { $0.version < .v3_5 } ?? true }
    }

    /// Whether a member is connected with etcd 3.4, or the cluster has that version: any member may then be
    /// turned into one, and apply the entries that it has not applied yet.
    package var hasEtcd3_4: Bool {
        let isOld = clusterVersion.map { $0 > Self.provisionalVersion && $0 < .v3_5 } ?? false
        return isOld || programs.contains { $0.map { $0.version < .v3_5 } ?? false }
    }
}
