import Raft

/// Decides which entries a member proposes by itself about the version of the cluster
/// (docs/protocol/versions.md). None of them raises a version that was decided, except to undo a downgrade.
package struct VersionSteering: Sendable {
    /// What the members have told the leader about their versions.
    package enum Poll: Equatable, Sendable {
        case unasked
        /// A member did not answer.
        case incomplete
        /// From the lowest to the highest, without patch numbers.
        case told(ClosedRange<ClusterVersion>)
    }

    package enum Step: Equatable, Sendable {
        case set(ClusterVersion)
        case endDowngrade
    }

    /// The target of the downgrade that was under way at the last call.
    private var lastTarget: ClusterVersion?

    package init() {}

    /// Whether `next` needs a poll now. Mostly it does not.
    package static func needsPoll(_ membership: Membership) -> Bool {
        membership.downgrade.enabled || membership.decidedVersion == nil
    }

    /// `poll` is `unasked` on a member that does not lead. `programs` has every other member, with nil for
    /// one that is not connected.
    package mutating func next(_ membership: Membership, poll: Poll, programs: [PeerProgram?]) -> Step? {
        let (current, target) = (membership.decidedVersion, membership.downgrade.target)
        defer { lastTarget = target }
        if let current, target == nil, lastTarget == current {
            return Self.undoing(downgradeTo: current, programs)
        }
        guard Self.needsPoll(membership) else { return nil }
        switch poll {
        case .unasked: return nil
        case .incomplete:
            return membership.clusterVersion == nil ? .set(Compatibility.provisionalVersion) : nil
        case .told(let told):
            guard let current, let target else {
                return current.map { $0 < told.lowerBound } ?? true ? .set(told.lowerBound) : nil
            }
            if current <= target { return told.upperBound <= target ? .endDowngrade : nil }
            // etcd 3.5 ends when the version is set during a downgrade.
            let isSafe = current > .v3_5 || programs.allSatisfy { $0?.isThisRelease == true }
            return isSafe ? .set(target) : nil
        }
    }

    /// A downgrade that ends before any member of etcd was replaced has been cancelled. The version then
    /// returns, as it does among members of etcd alone.
    private static func undoing(downgradeTo target: ClusterVersion, _ programs: [PeerProgram?]) -> Step? {
        let before = ClusterVersion(major: target.major, minor: target.minor + 1)
        let isCancelled =
            programs.contains { $0?.isEtcd == true }
            && programs.allSatisfy { $0.map { $0.version >= before } ?? false }
        return isCancelled && before <= .newest ? .set(before) : nil
    }
}
