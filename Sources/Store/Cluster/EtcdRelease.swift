/// What is known of a release of etcd as a member beside this server (docs/protocol/peers.md).
package struct EtcdRelease: Sendable {
    /// For each minor version from 3.5 on, the first release with the fewest differences.
    package static let safest = [v(5, 33), v(6, 14), v(7, 1)]

    let version: ClusterVersion

    /// `version` has the patch number.
    package init(_ version: ClusterVersion) { self.version = version }

    package var mayBeMixed: Bool { (Self.v(4)..<Self.v(8)).contains(version) }

    /// The requests that this release applies otherwise than this server, each as a sentence.
    package var knownDifferences: [String] {
        Self.differences.filter { $0.releases.contains { $0.contains(version) } }.map(\.text)
    }

    /// Whether it takes a learner for a voter after MemberUpdate, although its Raft does not.
    var forgetsUpdatedLearners: Bool { Self.forgetful.contains { $0.contains(version) } }

    /// Whether the number in a simple token is the index of the entry before its own.
    var numbersTokensEarly: Bool { version >= Self.v(5, 3) }

    private static let forgetful = [v(4)..<v(5, 31), v(6)..<v(6, 12)]

    private static func v(_ minor: Int, _ patch: Int = 0) -> ClusterVersion {
        ClusterVersion(major: 3, minor: minor, patch: patch)
    }

    private static let differences: [(text: String, releases: [Range<ClusterVersion>])] = [
        (
            "A Txn that writes and has a Range that must fail is refused only by the member that was asked.",
            [v(4)..<v(7)]
        ),
        (
            "A put in a nested Txn is applied despite the alarm NOSPACE.",
            [v(4)..<v(5, 33), v(6)..<v(6, 14), v(7)..<v(7, 1)]
        ),
        (
            "The operations of a nested Txn are applied without permission.",
            [v(4)..<v(4, 42), v(5)..<v(5, 28), v(6)..<v(6, 9)]
        ),
        (
            "A put in a Txn needs no permission for its prev_kv or for the keys of its lease.",
            [v(4)..<v(4, 44), v(5)..<v(5, 30), v(6)..<v(6, 11)]
        ),
        ("Under the alarm NOSPACE, a deletion is applied without permission.", [v(4)..<v(6)]),
        ("Disarming one of the alarms NOSPACE and CORRUPT lifts both.", [v(4)..<v(6)]),
        ("A permission for an empty or reversed range is granted.", [v(4)..<v(4, 25), v(5)..<v(5, 8)]),
        (
            "A lease that ends while a user or role changes may lose its keys on one kind of member only.",
            [v(4, 27)..<v(5, 10)]
        ),
        (
            "After `member update` of a learner, it no longer counts as one and cannot be promoted.",
            forgetful
        ),
    ]
}
