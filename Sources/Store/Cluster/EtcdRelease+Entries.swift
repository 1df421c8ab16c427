import EtcdAPI
import Raft

extension EtcdRelease {
    /// Whether etcd of this minor version knows the request in the entry. It ends on one that it does not
    /// know, and again at every later start.
    package func canApply(_ entry: Entry) -> Bool {
        guard entry.kind == .normal, !entry.data.isEmpty else { return true }
        // The spans do not outlive the entry.
        if unsafe BareRequest(decoding: entry.data.span.bytes) != nil { return version.minor < 7 }
        switch try? unsafe EntryRequest(decoding: entry.data.span.bytes).kind {
        case nil: return false
        case .v2: return version.minor < 7
        case .authStatus, .clusterVersionSet, .clusterMemberAttrSet, .downgradeInfoSet:
            return version.minor >= 5
        case .downgradeVersionTest: return version.minor >= 6
        default: return true
        }
    }
}
