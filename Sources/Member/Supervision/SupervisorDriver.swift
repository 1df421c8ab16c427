import EtcdAPI
import Journal
import Raft
import Recovery
import Replication
import RunningMember
import Services
import Store
import SwiftProtobuf
import Time
import Wire

/// What the `Supervisor` needs of sockets, files and the process. Each `done` has to be called once, on the
/// driver's thread. No method may wait for a disk.
package protocol SupervisorHost: AnyObject {
    /// Adds what only the host knows: the list of members, the free space and the connections.
    func complete(_ state: inout MemberState)
    /// Is called before each action. Returns an id that no other request has.
    func drawID(for action: Supervisor.Action) -> UInt64
    func probe(
        _ urls: [String], asksVersions: Bool, confirmsLeader: Bool,
        done: @escaping ([String: PeerReport]) -> Void)
    func ask(_ question: Question, done: @escaping (Question.Response?) -> Void)
    /// Makes the checks of `member add`, `member remove` or `member promote` first.
    func propose(_ change: MembershipChange, id: UInt64, done: @escaping (_ refusal: String?) -> Void)
    func save(_ samples: RevisionSamples)
    func serve()
    func discardState(reason: String)
    func refuseStart(_ text: String)
}

/// Gives the `Supervisor` the time and the member's state, and carries its actions out. Belongs to the peers
/// thread.
package final class SupervisorDriver {
    package private(set) var supervisor: Supervisor
    private unowned let host: any SupervisorHost
    private let links: MemberLinks
    private let proof: BootstrapProof?
    private var rootPassword: RootPassword?
    private var request: (id: UInt64, content: OwnRequest, deadline: MonotonicTime)?
    /// The id under which the flush thread responds to a defragmentation.
    private var defragmentation: UInt64?

    package init(
        _ settings: Supervisor.Settings, _ links: MemberLinks, host: any SupervisorHost,
        proof: BootstrapProof?,
        rootPassword: RootPassword? = nil
    ) {
        (self.links, self.host, self.proof, self.rootPassword) = (links, host, proof, rootPassword)
        var settings = settings
        settings.isHealing = links.status.health.fault == .healing
        settings.waitsForPromotion = settings.waitsForPromotion && settings.isHealing
        settings.hasKeptState = links.status.isStateUnproved
        supervisor = Supervisor(settings, logger: links.logger, at: links.now)
    }

    private var store: MemberStore { links.store }

    private var state: MemberState {
        var state = MemberState(store, links.status)
        host.complete(&state)
        return state
    }

    /// Returns the time until the next tick.
    package func tick() -> Duration {
        if let request, links.now >= request.deadline { endRequest(succeeded: false) }
        handle(.tick)
        return supervisor.pause(at: links.now)
    }

    package func handle(_ input: Supervisor.Input) {
        var actions: [Supervisor.Action] = []
        supervisor.handle(input, state, at: links.now, into: &actions)
        links.status.set(.mistakenBootstrap, supervisor.isMistakenBootstrap)
        links.status.set(.diverged, supervisor.hasDiverged)
        for action in actions { perform(action, id: host.drawID(for: action)) }
    }

    /// Has to be called with all that the peers thread is told.
    package func take(_ input: LoopInput) {
        switch input {
        case .applied(let batch):
            guard let id = request?.id, let reply = batch.replies.first(where: { $0.id == id }) else {
                return
            }
            endRequest(succeeded: reply.outcome.isSuccess)
        case .answered(.dropped(let ids, _)) where request.map({ ids.contains($0.id) }) == true:
            endRequest(succeeded: false)
        // 1. A member that joins publishes itself while its snapshot is on the way.
        // 2. The snapshot contains the effect of that entry: no response comes, and its clients would wait.
        case .restored: endRequest(succeeded: false)
        case .answered(.performed(let id, let result)) where id == defragmentation:
            let succeeded = if case .defragmented = result { true } else { false }
            handle(.defragmented(succeeded: succeeded))
        default: break
        }
    }

    /// What this member responds to a probe.
    package func report(for question: PeerReport.Question) -> PeerReport.Running {
        if question == .confirmation { handle(.asked) }
        var report = supervisor.report(state, at: links.now)
        report.proof = proof
        report.hasRemovedAsker = store.membership.removedIDs.contains {
            question == .removal(of: LogMetadata(memberID: $0, clusterID: report.clusterID))
        }
        return report
    }

    private func perform(_ action: Supervisor.Action, id: UInt64) {
        switch action {
        case .probe(let urls, let asksVersions, let confirmsLeader):
            host.probe(urls, asksVersions: asksVersions, confirmsLeader: confirmsLeader) { [weak self] in
                self?.handle(.reports($0))
            }
        case .change(let change):
            host.propose(change, id: id) { [weak self] in self?.handle(.changed(refusal: $0)) }
        case .ask(let question): host.ask(question) { [weak self] in self?.handle(.responded(question, $0)) }
        case .request(let content):
            request = (id, content, links.now + links.settings.requestTimeout)
            propose(id, entry(of: content, id: id))
        case .arm(let alarm): propose(id, entry(.alarm, alarm.activation, id: id))
        case .disarm(let alarm): propose(id, entry(.alarm, alarm.deactivation, id: id))
        case .defragment:
            defragmentation = id
            links.engine.perform(id, .defragment)
        case .handOver(let heirs): links.engine.handOver(among: heirs)
        case .askForLeadership: links.engine.transferLeadership(to: store.membership.localID)
        case .trustState: links.status.isStateUnproved = false
        case .stop: links.status.stop = .granted
        case .save(let samples): host.save(samples)
        case .serve: host.serve()
        case .discardState(let reason): host.discardState(reason: reason)
        case .refuseStart(let text): host.refuseStart(text)
        }
    }

    private func propose(_ id: UInt64, _ data: [UInt8]) {
        links.switchboard.deliver(
            .event(.propose([ProposedEntry(tag: id, data: data)])), to: links.switchboard.replica)
    }

    private func endRequest(succeeded: Bool) {
        guard let content = request.take()?.content else { return }
        if content == .authentication { rootPassword?.finished(succeeded: succeeded) }
        handle(.requested(succeeded: succeeded))
    }

    private func entry(of request: OwnRequest, id: UInt64) -> [UInt8] {
        let peers = state.compatibility
        switch request {
        case .announcement(let announcement):
            return announcement.entry(id: id, by: store.auth.ownIdentity, isBare: peers.mayHaveEtcd3_4)
        case .endDowngrade: return entry(.downgradeInfoSet, [], id: id)
        case .alarm(let alarm): return entry(.alarm, alarm.activation, id: id)
        case .compaction(let revision):
            return entry(.compaction, CompactionRequest.with { $0.revision = revision }.encoded, id: id)
        case .authentication:
            guard let (kind, bytes) = rootPassword?.request(beside: peers) else {
                fatalError("Authentication is turned on without a password.")
            }
            return AuthIdentity().entry(kind, bytes, id: id)
        }
    }

    private func entry(_ kind: InternalRaftRequest.Kind, _ request: [UInt8], id: UInt64) -> [UInt8] {
        store.auth.ownIdentity.entry(kind, request, id: id)
    }
}

extension Outcome {
    /// A compaction at a revision that is compacted already counts as done.
    fileprivate var isSuccess: Bool {
        if case .failure(let error) = self { return error == .compacted }
        return true
    }
}
