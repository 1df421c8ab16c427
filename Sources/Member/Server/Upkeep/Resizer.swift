import DaemonConfiguration
import HTTP
import Logging
import MemberCore
import Net
import Peers
import Raft
import Services
import Store

/// Makes the leader add and remove members until they are those of --members-file. Belongs to the peers
/// thread.
///
/// No request starts a change, so only somebody who configures the members can cause one. Each passes the
/// checks of `member add` and `member remove`, whatever --strict-reconfig-check says.
final class Resizer {
    private let tools: UpkeepTools
    private var recurrence = Recurrence(every: Upkeep.interval)
    private var isBusy = false
    /// The reason for waiting that was logged last.
    private var awaited: String?

    init(_ tools: UpkeepTools) { self.tools = tools }

    func tick(now: MonotonicTime) {
        let membership = tools.store.membership
        let leads = tools.links.status.engineStatus.leader == membership.localID
        guard recurrence.isDue(at: now, while: leads), !isBusy, let listed = tools.upkeep.listed,
            let plan = ResizePlan(listed, members: membership.members, leader: membership.localID)
        else { return }
        isBusy = true
        tools.client.reports(of: plan.urls) { [self] reports in
            isBusy = false
            if tools.upkeep.listed == listed { take(plan.step(reports)) }
        }
    }

    private func take(_ step: ResizePlan.Step) {
        switch step {
        case .add(let urls):
            let id = MemberID(peerURLs: urls, addedAt: Int64(WallTime.microseconds() / 1_000_000))
            propose(.add(ClusterMember(id: id, peerURLs: urls, isLearner: true, becomesVoter: true)))
        case .remove(let id): propose(.remove(id))
        case .handOver(let heir): tools.links.engine.transferLeadership(to: heir)
        case .wait(let text): note(text)
        }
    }

    private func propose(_ change: MembershipChange) {
        isBusy = true
        let rules = MembershipRules(isStrict: true, learnersMax: .max)
        let request = MembershipRequest(id: tools.queries.drawID(), change: change, rules: rules)
        tools.queries.handle(.change(request)) { [self] answer in
            isBusy = false
            if case .failed(let failure) = answer {
                return note("the change to be accepted (\(GRPCStatus(leader: failure).message))")
            }
            awaited = nil
            tools.logger.info(
                "changed the members as --members-file says", metadata: ["member": "\(change.member.hex)"])
        }
    }

    private func note(_ text: String) {
        if awaited == text { return }
        awaited = text
        tools.logger.info("the members differ from --members-file", metadata: ["waiting-for": "\(text)"])
    }
}
