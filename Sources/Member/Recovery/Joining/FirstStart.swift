import Raft
import Store

/// The rules for a member without data under --initial-cluster-state=new or existing. Unlike an `EmptyStart`
/// it never waits: it probes once, and goes on or ends, as etcd does.
extension PeerReports {
    /// A peer that knows `member` to have served, because it has told the cluster its client URLs. It may
    /// then have voted and acknowledged entries (`LogLoss`), and must not begin anew. Any peer counts,
    /// because one that lags may not know it yet.
    package func witness(toRunOf member: MemberID) -> PeerReport.Running? {
        running.first { $0.members.contains { $0.id == member && !$0.clientURLs.isEmpty } }
    }

    /// The peer whose members a newcomer at `urls` takes. One that expects it comes before one that lags, or
    /// is of another history. If none does, the caller compares addresses, and says what is missing.
    package func host(ofNewcomerAt urls: [String]) -> PeerReport.Running? {
        running.first { $0.members.contains { !$0.isStarted && NamedPeer($0).isAt(urls) } } ?? running.first
    }
}
