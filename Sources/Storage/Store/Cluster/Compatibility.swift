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
    private let membership: Membership
    private let clusterVersion: ClusterVersion?
    private let programsByID: [MemberID: PeerProgram?]
    private var programs: some Collection<PeerProgram?> { programsByID.values }
    /// Whether a voter that may run etcd is not connected.
    private let missesEtcd: Bool
    /// Whether a member runs etcd, or did so when it was last heard of.
    package let hasEtcd: Bool

    /// The version of a cluster whose members have never all answered.
    package static let provisionalVersion = ClusterVersion(major: 3, minor: 0)

    /// `programs` has every other member, with nil for one that is not connected.
    package init(_ membership: Membership, programs: [MemberID: PeerProgram?]) {
        clusterVersion = membership.clusterVersion
        self.membership = membership
        programsByID = programs
        hasEtcd = membership.hasEtcd || programs.values.contains { $0?.isEtcd == true }
        missesEtcd = hasEtcd && programs.contains { $1 == nil && membership.member($0)?.isLearner == false }
    }

    /// The releases of etcd that are connected.
    private var releases: [EtcdRelease] {
        programs.compactMap { $0.flatMap { $0.isEtcd ? EtcdRelease($0.version) : nil } }
    }

    /// Whether a member that runs etcd is connected.
    package var meetsEtcd: Bool { !releases.isEmpty }

    /// Whether one of these members, which are known to run, may be an etcd. A member is heard before it has
    /// dialled this one, and only that tells its program.
    package func mayMeetEtcd(among running: some Sequence<MemberID>) -> Bool {
        meetsEtcd || hasEtcd && running.contains { programsByID[$0] == .some(nil) }
    }

    /// Whether requests have to pass the `ProposalScreen`. Before 3.4 they always do, because entries are
    /// then applied by some of etcd's rules.
    package var screensProposals: Bool {
        membership.servedVersion < .v3_4 || hasEtcd && programs.contains { $0?.isEtcd != false }
    }

    /// The field `password` of an entry. etcd 3.4 ignores the hash and hashes this field, so without it the
    /// empty password would be valid there. Unless such a member has to apply the entry, the field gets a
    /// password that nobody knows, and by which a later one gets a snapshot instead (`EtcdRelease.canApply`).
    package func logged(password: [UInt8]) -> [UInt8] {
        guard !password.isEmpty, mayHaveEtcd3_4 else { return [] }
        let needsPassword = releases.contains { $0.version < .v3_5 } || missesEtcd && !commitsWithoutEtcd
        return needsPassword ? password : PasswordFields.withheld + SimpleTokens.drawLetters()
    }

    /// Whether no etcd is connected, and the members of this server are a majority.
    private var commitsWithoutEtcd: Bool {
        let voters = membership.members.filter { !$0.isLearner }
        let own = voters.count { $0.id == membership.localID || programsByID[$0.id]??.isEtcd == false }
        return 2 * own > voters.count && !meetsEtcd
    }

    /// Names the member for whose sake a request that depends on these differences must not be proposed.
    ///
    /// A member that is not connected may run etcd. It does not count while the members of this server can
    /// commit without it, because it then gets a snapshot instead of the entry. That is no help with a
    /// learner, which the snapshot would contain.
    package func obstacle(to differences: EtcdDifferences) -> String? {
        guard hasEtcd, !differences.isEmpty else { return nil }
        let members = membership.members
        let program = { (member: ClusterMember) in programsByID[member.id] ?? nil }
        func text(_ member: ClusterMember, _ state: String, _ version: ClusterVersion) -> String? {
            differences.first(of: EtcdRelease(version)).map {
                "member \(member.isStarted ? member.name : member.id.hex) \(state), which would apply this "
                    + "request differently: \($0.text)"
            }
        }
        for member in members {
            guard let known = program(member), known.isEtcd else { continue }
            if let found = text(member, "runs etcd \(known.version.text)", known.version) { return found }
        }
        if commitsWithoutEtcd, !differences.contains(.init(.learner)) { return nil }
        let version = membership.servedVersion
        return members.first { !$0.isLearner && $0.id != membership.localID && program($0) == nil }
            .flatMap { text($0, "is not connected and may run etcd \(version.shortText)", version) }
    }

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
}
