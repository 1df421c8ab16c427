/// What is known of a release of etcd as a member beside this server (docs/protocol/peers.md).
package struct EtcdRelease: Sendable {
    /// For each minor version from 3.5 on, the last release. Earlier ones have known holes.
    package static let safest = (5...ClusterVersion.newest.minor).map { v($0).lastRelease }

    let version: ClusterVersion

    /// `version` has the patch number.
    package init(_ version: ClusterVersion) { self.version = version }

    package var mayBeMixed: Bool { (Self.v(1)..<Self.v(8)).contains(version) }

    /// The requests that this release applies otherwise than this server, each as a sentence.
    package var knownDifferences: [String] { EtcdDifference.allCases.filter(has).map(\.text) }

    package func has(_ difference: EtcdDifference) -> Bool {
        difference.releases.contains { $0.contains(version) }
    }

    /// Whether it takes a learner for a voter after MemberUpdate, although its Raft does not.
    var forgetsUpdatedLearners: Bool { has(.updatedLearner) }

    /// Whether the number in a simple token is the index of the entry before its own.
    var numbersTokensEarly: Bool { version >= Self.v(5, 3) }

    private static func v(_ minor: Int, _ patch: Int = 0) -> ClusterVersion {
        ClusterVersion(major: 3, minor: minor, patch: patch)
    }
}
