import Invariants
import Raft
import Recovery
import Store
import Time

/// A request that a member makes for itself.
package enum OwnRequest: Equatable {
    case announcement(Announcement)
    case endDowngrade
    /// The next of the requests that turn authentication on (--root-password-file).
    case authentication
    case alarm(AlarmRecord)
    case compaction(revision: Int64)
}

/// Chooses the member's own requests, one at a time, and says when it may serve clients.
///
/// The member first publishes its name and client URLs. From then on it sets the version of the cluster,
/// turns authentication on, names its history, raises the alarm when its database is over the quota, and
/// compacts.
struct Housekeeping {
    /// What the members have told this leader.
    var versions = VersionSteering.Poll.unasked
    /// The name for a history that has none, until it is proposed.
    var origin: UInt64?
    /// Whether clients may be served: the cluster knows this member, and asks for passwords if it has to.
    private(set) var isReady = false
    private(set) var compactor: AutoCompactor

    private let settings: Supervisor.Settings
    private var steering = VersionSteering()
    private var underWay: OwnRequest?
    private(set) var isPublished = false
    /// Nil once authentication has been seen to be on, or if it is not wanted.
    private var authenticationDue: MonotonicTime?
    private var awaitsPromotion: Bool

    private static let authenticationPause = Duration.milliseconds(500)

    init(_ settings: Supervisor.Settings, at now: MonotonicTime) {
        self.settings = settings
        compactor = AutoCompactor(mode: settings.compaction, saved: settings.revisionSamples, now: now)
        authenticationDue = settings.enablesAuthentication ? now : nil
        awaitsPromotion = settings.waitsForPromotion
    }

    /// Must not be called before the member's state has passed its checks. `mayBeReady` is false while
    /// the first clients have to wait for another reason.
    mutating func step(
        _ state: MemberState, mayBeReady: Bool, at now: MonotonicTime, into actions: inout [Supervisor.Action]
    ) {
        if isPublished, !isReady, mayBeReady {
            if state.isAuthEnabled { authenticationDue = nil }
            if state.membership.localRole != .comingVoter { awaitsPromotion = false }
            isReady = authenticationDue == nil && !awaitsPromotion
            if isReady { actions.append(.serve) }
        }
        defer { if let samples = compactor.unsaved.take() { actions.append(.save(samples)) } }
        guard underWay == nil, state.leader != nil, let request = next(state, at: now) else { return }
        underWay = request
        actions.append(.request(request))
    }

    mutating func ended(succeeded: Bool, at now: MonotonicTime) {
        invariant(underWay != nil, "A request of the member has ended that was not made.")
        switch underWay.take() {
        case .announcement(.attributes) where succeeded: isPublished = true
        case .authentication where !succeeded && authenticationDue != nil:
            authenticationDue = now + Self.authenticationPause
        case .compaction: compactor.finished(at: now, succeeded: succeeded)
        default: break
        }
    }

    private mutating func next(_ state: MemberState, at now: MonotonicTime) -> OwnRequest? {
        guard isPublished else {
            // Until it has applied its own addition, a member cannot tell which form the others can apply.
            return state.local != nil && state.healing == nil ? attributes(state, origin: nil) : nil
        }
        switch versionStep(state) {
        case .set(let version): return .announcement(.clusterVersion(version))
        case .endDowngrade: return .endDowngrade
        case nil: break
        }
        if let authenticationDue, now >= authenticationDue { return .authentication }
        if let origin = origin.take() { return attributes(state, origin: origin) }
        // A member checks its quota before it proposes a write. This finds what other members have proposed.
        if state.hasGrown, state.space.isFull, !state.alarms.contains(where: { $0.kind == .noSpace }) {
            return .alarm(AlarmRecord(member: state.localID, kind: .noSpace))
        }
        return compactor.due(at: now, state.revisions, isLeader: state.leads)
            .map { .compaction(revision: $0) }
    }

    private func attributes(_ state: MemberState, origin: UInt64?) -> OwnRequest {
        .announcement(
            .attributes(state.localID, name: settings.name, clientURLs: settings.clientURLs, origin: origin))
    }

    private mutating func versionStep(_ state: MemberState) -> VersionSteering.Step? {
        // A member that is alone waits for no probe.
        let poll = state.others.isEmpty ? VersionSteering.Poll(PeerReports(), state) : versions
        return steering.next(
            state.membership, poll: state.leads ? poll : .unasked,
            programs: state.others.map { state.program(of: $0.id) })
    }
}

extension VersionSteering.Poll {
    init(_ reports: PeerReports, _ state: MemberState) {
        let own = state.membership.servedVersion
        let told = state.others.compactMap { reports[$0.peerURLs].running?.version }
        self =
            told.count < state.others.count
            ? .incomplete : .told(told.reduce(own, min)...told.reduce(own, max))
    }
}
