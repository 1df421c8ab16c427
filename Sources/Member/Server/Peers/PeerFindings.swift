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
    /// Set by the `Supervisor` for a history that has no name, until the housekeeper has proposed it.
    let originToAnnounce = Mutex<UInt64?>(nil)

    /// A member that heals tells none, so that it gets a leader and can be compared with a majority.
    func toldHistory(of membership: Membership) -> History? {
        uncompared.withLock { $0 == nil } ? membership.history : nil
    }
}
