import EtcdAPI
import Synchronization

/// Counts the entries since the start that a release of etcd may have applied with another result
/// (`EtcdRelease.knownDifferences`). Members of the two kinds part only at such an entry, so a large store
/// needs to be compared only after one.
package final class DoubtfulEntries: Sendable {
    private let total = Atomic<UInt64>(0)

    package var count: UInt64 { total.load(ordering: .acquiring) }

    func add() { total.add(1, ordering: .releasing) }
}

extension StateMachine {
    /// Whether the request, which has just had this outcome, is one of the `DoubtfulEntries`.
    func isDoubtful(_ request: EntryRequest, _ outcome: Outcome) -> Bool {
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
