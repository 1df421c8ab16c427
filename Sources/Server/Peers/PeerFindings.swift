import Store
import Synchronization

/// What the peers thread has found out about the other members, for the housekeeper.
final class PeerFindings: Sendable {
    /// True after `InitialCorruptionCheck` has found no difference to the other members.
    let isChecked = Atomic(false)
    /// The last result of `ClusterVersionPoll`.
    let versions = Mutex(VersionSteering.Poll.unasked)
}
