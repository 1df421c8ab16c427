import MVCC
import Store
import Synchronization

/// What the peers thread has found out about the other members, for the housekeeper.
final class PeerFindings: Sendable {
    /// True after `InitialCorruptionCheck` has found no difference to the other members.
    let isChecked = Atomic(false)
    /// Set until `HealingComparison` has found the state of a healing member to be that of the cluster.
    let uncompared = Mutex<Healing?>(nil)
    /// The last result of `ClusterVersionPoll`.
    let versions = Mutex(VersionSteering.Poll.unasked)

    /// A member that heals tells none, so that it gets a leader and can be compared with a majority.
    func toldLineage(of membership: Membership) -> String? {
        let lineage = membership.lineage
        guard lineage.isKnown, uncompared.withLock({ $0 == nil }) else { return nil }
        return String(lineage.rawValue, radix: 16)
    }
}
