import Raft
import Recovery
import Store
import Time

/// Finds that this member has bootstrapped a cluster of its own at the address of another cluster's member,
/// as a machine does that was installed anew. The clients of that cluster would take it for theirs.
///
/// Only a new cluster of one gives way: one that was bootstrapped a moment ago, or has never had a key. Its
/// peer port has to be called by a member of another cluster, which dials only the URLs of its own members.
struct MistakenBootstrap {
    /// Once this is true the member serves nobody until it is started again.
    private(set) var isFound = false

    private let settings: Supervisor.Settings
    private let began: MonotonicTime

    static let text =
        "this member has bootstrapped a new cluster at the address of another, and serves nobody"
    /// The members of a cluster dial a missing one ten times a second.
    private static let listeningTime = Duration.milliseconds(200)
    private static let youthMax = Duration.seconds(600)

    init(_ settings: Supervisor.Settings, at now: MonotonicTime) { (self.settings, began) = (settings, now) }

    /// Returns false while such a call may still come in time to keep the first client away. The member must
    /// have applied its WAL.
    mutating func review(_ reports: PeerReports, _ state: MemberState, at now: MonotonicTime) -> Bool {
        let isYoung = settings.isBootstrapped && now - began < Self.youthMax
        guard state.others.isEmpty, state.removed.isEmpty, isYoung || state.revisions.keys == 1 else {
            return true
        }
        if !reports.callers.isEmpty { isFound = true }
        return !settings.hasPeerPortOnNetwork || now - began >= Self.listeningTime
    }
}
