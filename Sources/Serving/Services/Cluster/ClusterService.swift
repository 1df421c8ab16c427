import EtcdAPI
import HTTP
import Net
import Notation
import Raft
import Replication
import Store
import SwiftProtobuf
import Wire

/// The Cluster service (docs/protocol/members.md). The leader checks changes before it proposes them
/// (`MembershipGuard`), and every member checks them when they are applied.
final class ClusterService {
    private let context: ServicesContext
    private let responder: Responder
    private let requests: EngineRequests

    init(_ context: ServicesContext, _ responder: Responder, _ requests: EngineRequests) {
        self.context = context
        self.responder = responder
        self.requests = requests
    }

    func dispatch(_ call: GRPCCall, _ method: Method, _ bytes: borrowing RawSpan) {
        let request = bytes.copied()
        do {
            switch method {
            case .memberAdd: memberAdd(call, try MemberAddRequest(serializedBytes: request))
            case .memberRemove: memberRemove(call, try MemberRemoveRequest(serializedBytes: request))
            case .memberUpdate: memberUpdate(call, try MemberUpdateRequest(serializedBytes: request))
            case .memberPromote: memberPromote(call, try MemberPromoteRequest(serializedBytes: request))
            case .memberList:
                let list = try MemberListRequest(serializedBytes: request)
                if list.linearizable {
                    requests.reads.gather(.memberList(call))
                } else {
                    respondMemberList(call)
                }
            default: fatalError("\(method) is no call of Cluster")
            }
        } catch {
            responder.finish(call, method, .malformedRequest)
        }
    }

    private func memberAdd(_ call: GRPCCall, _ request: MemberAddRequest) {
        guard
            let urls = Self.stored(request.peerUrls)?.sorted(by: {
                $0.utf8.lexicographicallyPrecedes($1.utf8)
            })
        else {
            return responder.finish(call, .memberAdd, .memberURLsInvalid)
        }
        // The id is made of the URLs and the second, and the id of a removed member is never used again. So
        // the next free second counts if such a member was added and removed within this one.
        var second = Dates.now() / 1_000_000
        while context.membership.isRemoved(MemberID(peerURLs: urls, addedAt: second)) { second += 1 }
        let id = MemberID(peerURLs: urls, addedAt: second)
        let member = ClusterMember(id: id, peerURLs: urls, isLearner: request.isLearner)
        change(.add(member), .memberAdd(call))
    }

    /// The URLs as etcd stores them. Nil if a member of etcd would end at them, and again at each start.
    private static func stored(_ urls: [String]) -> [String]? {
        let texts = urls.compactMap { try? ServerURL($0).text }
        return !urls.isEmpty && texts.count == urls.count ? texts : nil
    }

    private func memberRemove(_ call: GRPCCall, _ request: MemberRemoveRequest) {
        guard request.id != 0 else {
            return responder.finish(call, .memberRemove, GRPCStatus(.memberNotFound))
        }
        change(.remove(MemberID(request.id)), .memberRemove(call))
    }

    /// etcd stores these URLs unchecked and as they are written. Here each has to be valid, and one line.
    private func memberUpdate(_ call: GRPCCall, _ request: MemberUpdateRequest) {
        guard request.id != 0 else {
            return responder.finish(call, .memberUpdate, GRPCStatus(.memberNotFound))
        }
        guard Self.stored(request.peerUrls) != nil,
            !request.peerUrls.contains(where: ServerURL.hasControlCharacter)
        else {
            return responder.finish(call, .memberUpdate, .memberURLsInvalid)
        }
        change(.update(MemberID(request.id), peerURLs: request.peerUrls), .memberUpdate(call))
    }

    private func memberPromote(_ call: GRPCCall, _ request: MemberPromoteRequest) {
        if context.membership.member(MemberID(request.id)).map(context.compatibility.isMistaken) == true {
            return responder.finish(call, .memberPromote, .learnerMistaken)
        }
        requests.askLeader(.promote(MemberID(request.id), token: token(of: call)), .promote(call))
    }

    /// The token that goes to the leader with a change. This member has accepted it.
    private func token(of call: GRPCCall?) -> [UInt8]? {
        context.auth.isEnabled ? call.flatMap(Access.token(of:)) : nil
    }

    /// Asks the leader to check and propose a change. The call is answered when this member applies the entry
    /// with the id of the request, or when the leader refuses it.
    private func change(_ change: MembershipChange, _ waiter: Waiter) {
        if context.engine.status.leader == nil, guardian.lacksQuorum {
            return requests.fail(waiter, .unhealthyCluster)
        }
        let request = MembershipRequest(
            id: requests.drawID(), change: change, rules: context.limits.membershipRules)
        requests.waiters.insert(waiter, id: request.id, deadline: requests.deadline)
        requests.askLeader(.change(request, token: token(of: waiter.call?.0)), .change(request))
    }

    private var guardian: MembershipGuard {
        MembershipGuard(
            members: context.membership.members, local: context.member, rules: context.limits.membershipRules,
            active: context.engine.activePeers, now: requests.now)
    }

    /// Answers a call whose change the leader has not proposed.
    func changeFailed(_ request: MembershipRequest, _ failure: LeaderAnswer.Failure) {
        // The timeout of the call gives a better reason.
        if failure == .timedOut { return }
        var refusal = GRPCStatus(leader: failure)
        if failure == .notServed {
            // The asked member checks the change, as in etcd.
            switch guardian.judge(request.change, beside: context.compatibility) {
            case .propose(let change, _):
                return context.engine.proposeConfigurationChange(request.id, change)
            case .refuse(let status): refusal = status
            }
        }
        if let waiter = requests.waiters.remove(request.id) { requests.fail(waiter, refusal) }
    }

    func respondMemberList(_ call: GRPCCall) {
        respondMembers(call, .memberList, member: nil, all: context.membership.members)
    }

    /// `member` is the new one of a MemberAdd. The header has no revision.
    func respondMembers(_ call: GRPCCall, _ method: Method, member: ClusterMember?, all: [ClusterMember]) {
        let members = all.sorted { $0.id < $1.id }.map(Self.message)
        guard method == .memberAdd else {
            // The answers of the other calls have the same fields as this one.
            return responder.respond(
                call, method, revision: 0, MemberListResponse.with { $0.members = members })
        }
        var answer = MemberAddResponse()
        if let member { answer.member = Self.message(member) }
        answer.members = members
        responder.respond(call, method, revision: 0, answer)
    }

    private static func message(_ member: ClusterMember) -> Member {
        .with {
            ($0.id, $0.name, $0.isLearner) = (member.id.rawValue, member.name, member.isLearner)
            ($0.peerUrls, $0.clientUrls) = (member.peerURLs, member.clientURLs)
        }
    }
}
