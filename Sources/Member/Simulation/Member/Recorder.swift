import Raft
import Replication
import RunningMember
import Store

/// Notes what the drivers of a member do in one event. They hold their workers meanwhile, so the checkers
/// see it afterwards (`Member.observe`).
final class Recorder: Witness, ApplyObserver, @unchecked Sendable {
    // @unchecked: a run has one thread.

    enum Step {
        case turn(Replica, [ReplicaInput], [Letter])
        case applied(isSnapshot: Bool)
        case tookByPeers(PeersInput)
        case expiry(ProposedEntry, Term)
        case failure(MemberFailure)
    }

    var steps: [Step] = []
    /// True once the member has failed or is going down. No guest gets a worker then.
    var isEnding = false
    unowned let member: Member
    let records: SimulatedRecordCache

    init(_ member: Member, _ records: SimulatedRecordCache) {
        (self.member, self.records) = (member, records)
    }

    var isReplicaTaken: Bool { isEnding || member.chance.happens(member.cluster.scenario.takenPermille) }
    var isApplyWorkerTaken: Bool { isReplicaTaken || member.endOfHang(.apply) != nil }

    func fail(_ failure: MemberFailure) {
        if !exchange(&isEnding, with: true) { steps.append(.failure(failure)) }
    }

    func turned(_ replica: Replica, _ inputs: [ReplicaInput], _ letters: [Letter]) {
        steps.append(.turn(replica, inputs, letters))
    }

    func delay(_ proposal: ProposedEntry, of term: Term) { steps.append(.expiry(proposal, term)) }

    func willRestore(_ metadata: SnapshotMetadata) {}

    func restored(_ metadata: SnapshotMetadata, in time: Duration) {
        member.cluster.note(
            "member \(member.place) has installed the snapshot at \(metadata.id.index.rawValue)")
        member.archive(nil)
        steps.append(.applied(isSnapshot: true))
    }

    func applied(_ entries: [Entry], _ results: ApplyResults, by machine: StateMachine, nanoseconds: Int64) {
        for reply in results.replies {
            if case .deferred = reply.outcome { member.cluster.count(.writeIsAnsweredByTheReader) }
        }
        member.archive(entries)
        steps.append(.applied(isSnapshot: false))
    }
}
