import EtcdAPI
import Synchronization

/// Counts the entries since the start that a release of etcd may have applied with another result
/// (`EtcdRelease.knownDifferences`). Members of the two kinds part only at such an entry, so a large store
/// needs to be compared only after one.
package final class DoubtfulEntries: Sendable {
    private let total = Atomic<UInt64>(0)
    private let lastIntrusion = Atomic<UInt64>(0)

    package var count: UInt64 { total.load(ordering: .acquiring) }

    /// What `count` was after the last one that would have changed users or roles without permission, or 0.
    package var intrusion: UInt64 { lastIntrusion.load(ordering: .acquiring) }

    /// Only the apply thread calls it. Who reads the new `count` then also reads the new `intrusion`.
    func add(isIntrusion: Bool = false) {
        if isIntrusion { lastIntrusion.store(count + 1, ordering: .releasing) }
        total.add(1, ordering: .releasing)
    }
}

extension StateMachine {
    /// Counts the request, which has just had this outcome, if it is one of the `DoubtfulEntries`.
    func noteDoubt(about request: EntryRequest, _ outcome: Outcome) {
        guard isDoubtful(request, outcome) else { return }
        guard case .failure(let error) = outcome, !alarms.list().isEmpty,
            [.permissionDenied, .userEmpty, .userNotFound].contains(error)
        else { return doubtfulEntries.add() }
        switch request.kind {
        case .authDisable, .authUserAdd, .authUserDelete, .authUserChangePassword, .authUserGrantRole,
            .authUserRevokeRole, .authRoleAdd, .authRoleDelete, .authRoleGrantPermission,
            .authRoleRevokePermission:
            doubtfulEntries.add(isIntrusion: true)
        default: doubtfulEntries.add()
        }
    }

    private func isDoubtful(_ request: EntryRequest, _ outcome: Outcome) -> Bool {
        guard case .failure(let error) = outcome else {
            return request.kind == .leaseRevoke && auth.isEnabled && request.authRevision < auth.revision
        }
        switch error {
        case .noSpace, .corruptCluster: return true
        case .compacted, .futureRevision: return request.kind == .txn
        case .invalidAuthManagement: return request.kind == .authRoleGrantPermission
        case .permissionDenied, .authOldRevision, .userEmpty, .userNotFound:
            return request.kind == .txn || request.kind == .leaseRevoke || !alarms.list().isEmpty
                || membership.servedVersion < .v3_4
        default: return false
        }
    }
}
