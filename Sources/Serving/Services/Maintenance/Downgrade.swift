import EtcdAPI
import HTTP
import MVCC
import Raft
import Store
import SwiftProtobuf
import Wire

/// Maintenance.Downgrade, by which an operator lowers and raises the version of the cluster
/// (docs/protocol/versions.md). `VersionSteering` does the rest of a downgrade.
extension MaintenanceService {
    func downgrade(_ call: GRPCCall, _ bytes: borrowing RawSpan) {
        guard let request = try? DowngradeRequest(serializedBytes: bytes.copied()) else {
            return responder.finish(call, .downgrade, .malformedRequest)
        }
        switch request.action {
        case .validate, .enable:
            guard ClusterVersion(request.version) != nil else {
                return responder.finish(call, .downgrade, GRPCStatus(.wrongDowngradeVersionFormat))
            }
        case .cancel, .raise: break
        case .UNRECOGNIZED: return responder.finish(call, .downgrade, .unknownMethod)
        }
        requests.reads.gather(.downgrade(call, request))
    }

    /// The read point of the call is reached.
    func continueDowngrade(_ call: GRPCCall, _ request: DowngradeRequest) {
        if request.action == .cancel { return cancelDowngrade(call) }
        guard let cluster = context.membership.clusterVersion else {
            return responder.finish(call, .downgrade, .clusterVersionNotFound)
        }
        // etcd 3.4 does not know the entry, and has no downgrade.
        let isAllowed =
            ClusterVersion(request.version)?.withoutPatch == cluster.previous && cluster >= .v3_5
        guard isAllowed || request.action == .raise else {
            return responder.finish(call, .downgrade, GRPCStatus(.invalidDowngradeTargetVersion))
        }
        guard !context.membership.downgrade.enabled else {
            return responder.finish(call, .downgrade, GRPCStatus(.downgradeInProgress))
        }
        if request.action == .validate { return respondDowngrade(call) }
        if request.action == .raise { return raiseVersion(call) }
        let entry = MembershipDowngradeInfoSetRequest.with {
            ($0.enabled, $0.ver) = (true, cluster.previous.text)
        }
        requests.proposeOrRefuse(call, .downgrade, .downgradeInfoSet, entry.encoded, .downgrade(call))
    }

    /// From 3.6 on cancelling nothing succeeds.
    private func cancelDowngrade(_ call: GRPCCall) {
        if context.membership.downgrade.enabled {
            return requests.proposeOrRefuse(
                call, .downgrade, .downgradeInfoSet, [UInt8](), .downgrade(call))
        }
        if context.membership.servedVersion < .v3_6 {
            return responder.finish(call, .downgrade, GRPCStatus(.noInflightDowngrade))
        }
        respondDowngrade(call)
    }

    private func raiseVersion(_ call: GRPCCall) {
        guard context.membership.isVersionHeld else { return respondDowngrade(call) }
        let obstacles = obstaclesToRaising
        guard obstacles.isEmpty else {
            let text = "etcdserver: cannot raise the cluster version: " + obstacles.joined(separator: "; ")
            return responder.finish(call, .downgrade, GRPCStatus(.failedPrecondition, text))
        }
        let id = requests.drawID()
        let entry = Announcement.noEtcdLeft(.newest).entry(
            id: id, by: context.auth.ownIdentity, isBare: false)
        requests.waiters.insert(.downgrade(call), id: id, deadline: requests.deadline)
        context.engine.propose(id, entry)
    }

    /// The members that are not known to run this release. One of etcd would end on the entry.
    private var obstaclesToRaising: [String] {
        let (programs, active) = (context.engine.peerPrograms, context.engine.activePeers)
        return context.membership.members.filter { $0.id != context.member }.compactMap { member in
            let name = "member " + (member.name.isEmpty ? member.id.hex : goQuoted(member.name))
            guard active[member.id] != nil, let program = programs[member.id] ?? nil else {
                return "\(name) is not reachable (start it, or remove it)"
            }
            if program.isThisRelease { return nil }
            return program.isEtcd
                ? "\(name) runs etcd \(program.version.text) (move it to swift-etcd first)"
                : "\(name) runs an earlier release of swift-etcd (upgrade it first)"
        }
    }

    /// The cluster version: `3.6` from 3.6 on, `3.5.0` before.
    func respondDowngrade(_ call: GRPCCall) {
        var answer = DowngradeResponse()
        if let version = context.membership.clusterVersion {
            answer.version = version < .v3_6 ? version.text : version.shortText
        }
        responder.respond(call, .downgrade, revision: context.keyspace.currentRevision, answer)
    }
}
