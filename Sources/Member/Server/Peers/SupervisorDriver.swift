import DaemonConfiguration
import HTTP
import Logging
import MemberCore
import Net
import Peers
import Raft
import Services
import Store
import Synchronization

/// Gives the `Supervisor` the time and the member's state, and carries its actions out. Belongs to the peers
/// thread.
///
/// Each change passes the checks of `member add`, `member remove` or `member promote`, whatever
/// --strict-reconfig-check says.
final class SupervisorDriver {
    private var supervisor: Supervisor
    private let tools: UpkeepTools
    private let transport: PeerTransport
    private let findings: PeerFindings
    private let electionTimeout: Duration
    private let caller: [WebHeader]
    private var waits: WaitReporter
    /// The reason for which each learner was not promoted, as it was logged.
    private var refusals: [MemberID: String] = [:]

    init(
        _ tools: UpkeepTools, _ configuration: ServerConfiguration, transport: PeerTransport,
        findings: PeerFindings, waits: WaitReporter
    ) {
        (self.tools, self.transport, self.findings, self.waits) = (tools, transport, findings, waits)
        electionTimeout = configuration.consensus.electionTimeout
        caller = PeerReport.headers(
            ofCaller: configuration.cluster.advertisePeerURLs.map(\.description),
            cluster: tools.store.membership.clusterID)
        supervisor = Supervisor(
            electionTimeout: electionTimeout, keepUpTime: .seconds(1) + configuration.latencyAllowance,
            freshOrigin: .random(in: 1..<1 << 53))
    }

    func handle(_ input: Supervisor.Input) {
        let (membership, engine) = (tools.store.membership, tools.links.engine)
        var state = Supervisor.MemberState(membership, leader: tools.links.status.standing.leader)
        (state.history, state.list) = (findings.toldHistory(of: membership), tools.upkeep.list)
        (state.connected, state.progress) = (Set(engine.activePeers.keys), engine.progress)
        var actions: [Supervisor.Action] = []
        supervisor.handle(input, state, at: .now(), into: &actions)
        waits.report(supervisor.waits)
        for action in actions { perform(action) }
    }

    private func perform(_ action: Supervisor.Action) {
        switch action {
        case .probe(let urls):
            tools.client.reports(of: urls, caller: caller) { [weak self] in self?.handle(.reports($0)) }
        case .change(.promote(let id)): promote(id)
        case .change(let change): propose(change)
        case .handOver(let heir): tools.links.engine.transferLeadership(to: heir)
        case .announce(let origin): findings.originToAnnounce.withLock { $0 = origin }
        }
    }

    private func propose(_ change: MembershipChange) {
        let rules = MembershipRules(isStrict: true, learnersMax: .max)
        let request = MembershipRequest(id: tools.queries.drawID(), change: change, rules: rules)
        tools.queries.handle(.change(request)) { [self] answer in
            if case .failed(let failure) = answer {
                return handle(.changed(refusal: GRPCStatus(leader: failure).message))
            }
            tools.logger.info(
                tools.upkeep.list?.checksum == nil
                    ? "changed the members to replace one that has lost its data"
                    : "changed the members as --members-file says",
                metadata: ["member": "\(change.member.hex)"])
            handle(.changed(refusal: nil))
        }
    }

    private func promote(_ id: MemberID) {
        let (membership, engine, now) = (tools.store.membership, tools.links.engine, MonotonicTime.now())
        let heard = transport.lastHeard.filter { now - $0.value < electionTimeout }
        let refusal = MembershipGuard(
            members: membership.members, local: membership.localID,
            rules: MembershipRules(isStrict: true, learnersMax: 0),
            active: engine.activePeers.filter { heard[$0.key] != nil }, now: now
        ).refusalOfPromoting(id, progress: engine.progress)
        if let refusal { return promoted(id, .failed(refusal)) }
        tools.queries.handle(.promote(id)) { [weak self] answer in self?.promoted(id, answer) }
    }

    /// Logs each refusal once, because the promotion is tried again every second.
    private func promoted(_ id: MemberID, _ answer: LeaderAnswer) {
        var fields: Logger.Metadata = [
            "member": "\(id.hex)", "name": "\(tools.store.membership.member(id)?.name ?? "")",
        ]
        if case .failed(let failure) = answer {
            let reason = GRPCStatus(leader: failure).message
            fields["reason"] = "\(reason)"
            if refusals.updateValue(reason, forKey: id) != reason {
                tools.logger.info("a member that was added as a learner is no voter yet", metadata: fields)
            }
        } else {
            refusals[id] = nil
            tools.logger.info(
                "a member that was added as a learner keeps up and is a voter now", metadata: fields)
        }
        handle(.changed(refusal: refusals[id]))
    }
}
