import EtcdAPI
import HTTP
import Store

/// Keeps requests out of the log that a member of etcd would apply with another result.
extension EngineRequests {
    enum Screening {
        /// The entry has to list these differences.
        case passed(EtcdDifferences)
        case refused(GRPCStatus)
    }

    var proposalScreen: ProposalScreen {
        ProposalScreen(context.keyspace, context.lessor, context.alarms, context.auth)
    }

    func screen(_ kind: InternalRaftRequest.Kind, _ request: borrowing RawSpan, by asker: AuthIdentity)
        -> Screening
    {
        let compatibility = context.compatibility
        guard compatibility.screensProposals else { return .passed([]) }
        do {
            let found = try proposalScreen.examine(kind, request, by: asker)
            return compatibility.obstacle(to: found).map { .refused(.besideEtcd($0)) } ?? .passed(found)
        } catch {
            return .refused(GRPCStatus(error))
        }
    }

    /// Whether `screen` would refuse the call now. The call then waits for a read point first, because this
    /// member may lack a permission or a revision that the client has already seen at another one.
    func wouldScreenOut(_ call: GRPCCall, _ method: Method, _ request: borrowing RawSpan) -> Bool {
        let kind: InternalRaftRequest.Kind
        switch method {
        case .put: kind = .put
        case .deleteRange: kind = .deleteRange
        case .txn: kind = .txn
        case .compact: kind = .compaction
        case .leaseGrant: kind = .leaseGrant
        case .leaseRevoke: kind = .leaseRevoke
        case .roleDelete: kind = .authRoleDelete
        default: return false
        }
        guard context.compatibility.screensProposals,
            let asker = context.auth.isEnabled ? try? access.identity(of: call) : AuthIdentity(),
            case .refused = screen(kind, request, by: asker)
        else { return false }
        return true
    }
}
