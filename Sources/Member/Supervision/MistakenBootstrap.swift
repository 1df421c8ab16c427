import Raft
import Recovery
import Store
import Time

/// Finds that this member has bootstrapped a cluster of its own at the address of another cluster's member,
/// as a machine does that was installed anew. The clients of that cluster would take it for theirs.
///
/// Only a new cluster of one gives way: one that was bootstrapped a moment ago, or has never had a key. A
/// member of another history has to call it, and is then probed. Its cluster must list the member that was
/// called, and must have had a leader. A machine that is started before its `member add` has had none.
struct MistakenBootstrap {
    /// Once this is true the member serves nobody until it is started again.
    private(set) var isFound = false
    /// The last call of each machine that has not been probed since.
    private var calls: [Supervisor.Call] = []
    /// Whether a round of probes has judged any.
    private var hasProbed = false

    private let settings: Supervisor.Settings
    private let began: MonotonicTime

    static let text =
        "this member has bootstrapped a new cluster at the address of another, and serves nobody"
    /// The members of a cluster dial a missing one ten times a second.
    private static let listeningTime = Duration.milliseconds(200)
    private static let youthMax = Duration.seconds(600)
    /// Further callers are heard when they call again.
    private static let callsMax = 8

    init(_ settings: Supervisor.Settings, at now: MonotonicTime) { (self.settings, began) = (settings, now) }

    /// Those that the next round has to probe.
    var urls: [String] { calls.flatMap(\.urls) }

    mutating func take(_ call: Supervisor.Call, _ state: MemberState, at now: MonotonicTime) {
        calls.removeAll { $0.urls == call.urls }
        guard !isFound, isNew(state, at: now), !call.urls.isEmpty, calls.count < Self.callsMax else { return }
        calls.append(call)
    }

    /// Takes the responses of a round as they have come, because `PeerReports` forgets what strangers say.
    mutating func judge(_ responses: [String: PeerReport], _ state: MemberState, at now: MonotonicTime) {
        for call in calls {
            for response in call.urls.compactMap({ responses[$0] }) {
                hasProbed = true
                guard let peer = response.running, response.admitted(by: state.provenance).running == nil
                else { continue }
                let hasHadLeader = peer.members.contains { !$0.clientURLs.isEmpty }
                if hasHadLeader, peer.lists(call.member), isNew(state, at: now) { isFound = true }
            }
        }
        calls.removeAll { $0.urls.contains { responses[$0] != nil } }
    }

    /// False while a call or its probe may still come in time to keep the first client away.
    func allowsServing(_ state: MemberState, at now: MonotonicTime) -> Bool {
        guard isNew(state, at: now) else { return true }
        guard calls.isEmpty || hasProbed else { return false }
        return !settings.hasPeerPortOnNetwork || now - began >= Self.listeningTime
    }

    private func isNew(_ state: MemberState, at now: MonotonicTime) -> Bool {
        let isYoung = settings.isBootstrapped && now - began < Self.youthMax
        return state.others.isEmpty && state.removed.isEmpty && (isYoung || state.revisions.keys == 1)
    }
}
