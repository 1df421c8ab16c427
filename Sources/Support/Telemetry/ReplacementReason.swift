/// Why a member has to be replaced. The raw value is a label of the metric `etcd_server_member_to_replace`.
/// Where members disagree about it, the earlier case counts.
package enum ReplacementReason: String, CaseIterable, Sendable {
    /// It has applied a change of users or roles for which the user had no permission.
    case intruded
    /// It differs since an entry that the member which says so has applied by the rules of this server.
    case misapplied
    /// It differs from the majority, and the cause is unknown.
    case minority
    /// It differs from the member which says so, the cause is unknown, and neither side is a majority.
    case undecided
    /// It is a learner that members of etcd take for a voter.
    case updatedLearner = "updated-learner"

    /// What follows the name of the member in a sentence.
    package var text: String {
        switch self {
        case .intruded: "has let a user change users or roles without permission, as etcd does under an alarm"
        case .misapplied: "holds other data since a request that etcd applies wrongly"
        case .minority: "holds other data than most members"
        case .undecided: "holds other data than another member, and no majority tells which is right"
        case .updatedLearner: "is a learner that members of etcd take for a voter since its URLs were updated"
        }
    }
}
