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
    /// Whether a voter that may run etcd is not connected.
    private let missesEtcd: Bool
    /// Whether a member runs etcd, or did so when it was last heard of.
    package let hasEtcd: Bool

    /// The version of a cluster whose members have never all answered.
    package static let provisionalVersion = ClusterVersion(major: 3, minor: 0)

    /// `programs` has every other member, with nil for one that is not connected.
    package init(_ membership: Membership, programs: [MemberID: PeerProgram?]) {
        clusterVersion = membership.clusterVersion
        self.programs = Array(programs.values)
        hasEtcd = membership.hasEtcd || programs.values.contains { $0?.isEtcd == true }
        missesEtcd = hasEtcd && programs.contains { $1 == nil && membership.member($0)?.isLearner == false }
    }

    /// The releases of etcd that are connected.
    private var releases: [EtcdRelease] {
        programs.compactMap { $0.flatMap { $0.isEtcd ? EtcdRelease($0.version) : nil } }
    }

    /// Whether a member that runs etcd is connected.
    package var meetsEtcd: Bool { !releases.isEmpty }

    /// Whether simple tokens are given out with the index of the entry before their own, which is the only
    /// form that etcd knows from 3.5.3 on.
    package var numbersTokensEarly: Bool {
        meetsEtcd ? releases.contains(where: \.numbersTokensEarly) : missesEtcd && !mayHaveEtcd3_4
    }

    /// Whether a member may take a learner for a voter once its URLs are updated.
    package var forgetsUpdatedLearners: Bool {
        let isOld = clusterVersion.map { EtcdRelease($0).forgetsUpdatedLearners } ?? true
        return meetsEtcd ? releases.contains(where: \.forgetsUpdatedLearners) : missesEtcd && isOld
    }

    /// Whether that has happened. Such a member of etcd would refuse the promotion that this server applies,
    /// and the two would then count different quorums.
    package func isMistaken(_ member: ClusterMember) -> Bool { member.wasUpdated && forgetsUpdatedLearners }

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
