import Raft
import Store

/// What an operator has to do for a member that waits or has exited. The member prints `text`, and the drills
/// of the simulation carry the value out, so advice that does not help fails a test.
package enum Advice: Equatable, Sendable {
    /// The member finds no majority with data.
    case regainMajority
    /// The machines serve more than one cluster or history.
    case keepOneCluster
    /// The member is a `MistakenBootstrap`.
    case giveUpBootstrap
    /// The cluster has no member for this machine.
    case add
    /// The member must not go on under its id.
    case replace
    /// The cluster has this member under the machine's name, at another address.
    case replaceMoved(MemberID)
    /// The others have no majority without the member, which has never run.
    case startAsExisting
    /// This learner keeps the leader from adding another.
    case promote(MemberID)
    /// The member was removed, and its directory is not needed.
    case addAnew
    /// The directory may have the last copy of acknowledged writes.
    case forceOrGiveUp

    /// What is left to do when no majority of the voters is whole.
    package static let lastResort =
        "If a majority is lost for good, run `etcdutl furthest DATA-DIR` on each machine, stop all members, "
        + "and start the furthest once with --force-new-cluster (docs/operating/members.md)"

    package var text: String {
        switch self {
        case .regainMajority: "start all members, with their disks mounted. " + Self.lastResort
        case .keepOneCluster:
            "check the peer URLs. If they are right, choose the cluster that stays. Stop the members of the "
                + "other, move their --data-dir away, and add them to it (docs/operating/troubleshooting.md)"
        case .giveUpBootstrap:
            "stop this member, move its --data-dir away, and start it with the other cluster's "
                + "--initial-cluster and --initial-cluster-state=auto. If the new cluster is meant, "
                + "remove this address from the other one, and restart this member "
                + "(docs/operating/troubleshooting.md)"
        case .add: "add it, by --members-file or `etcdctl member add`"
        case .replace: "replace it (docs/operating/members.md)"
        case .replaceMoved(let id):
            "by --members-file, or by `etcdctl member remove \(id.hex)` and `etcdctl member add`"
        case .startAsExisting: "start it once with --initial-cluster-state=existing"
        case .promote(let id): "run `etcdctl member promote \(id.hex)`, or remove that learner"
        case .addAnew:
            "To use this machine again, add it with `etcdctl member add` first, and start it with what that "
                + "prints. If the cluster follows a --members-file, list it there instead"
        case .forceOrGiveUp:
            "To go on with this data, stop the others and start this member once with --force-new-cluster. "
                + "To give it up, move its --data-dir away"
        }
    }
}

extension Removal {
    package var advice: Advice { if case .lastCopy = self { .forceOrGiveUp } else { .addAnew } }
}

extension BootError {
    /// Nil if the remedy is about flags or files, and only the description has it.
    package var advice: Advice? { if case .removed = self { .addAnew } else { nil } }
}
