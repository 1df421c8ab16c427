import DaemonConfiguration
import Journal
import Logging
import Net
import Raft
import Recovery
import RunningMember
import Store

/// What the main thread does before and after `stop`.
extension Member {
    /// Returns when the supervisor grants the stop (--shutdown-quorum-timeout), or on SIGINT.
    func waitForQuorum(_ signals: Signals) {
        guard configuration.cluster.shutdownQuorumTimeout > .zero else { return }
        let notice = try? StartNotice(socket: Daemon.environment("NOTIFY_SOCKET"))
        defer { notice?.end() }
        links.status.stop = .requested
        while links.status.stop != .granted, !ending.isRemoved {
            guard signals.pollInterrupt() else { continue }
            return telemetry.logger.warning("received SIGINT; no longer waiting for the quorum")
        }
    }

    /// Logs what only the data directory of this removed member holds, and whether it may be deleted. The
    /// WAL must be closed.
    func explainRemoval() {
        let (logger, removal) = (telemetry.logger, removal)
        switch removal {
        case .lastCopy(let choice):
            return logger.error("keep the data-dir of this member", metadata: ["reason": "\(choice)"])
        case .covered: logger.info("the cluster has all acknowledged writes of this member")
        case .unconfirmed:
            logger.warning(
                "no peer has confirmed that the cluster has all acknowledged writes of this member",
                metadata: ["advice": "if --force-new-cluster has removed it, keep a copy of its data-dir"])
        }
        logger.warning(
            "data-dir used by this member must be removed", metadata: ["advice": "\(removal.advice.text)"])
    }

    private var removal: Removal {
        let membership = store.membership
        // The entry that removes it has come from a leader that had all entries before.
        if membership.isRemoved(membership.localID) { return .covered }
        let identity = LogMetadata(memberID: membership.localID, clusterID: membership.clusterID)
        let responses = PeerReport.ask(
            membership.members.filter { $0.id != identity.memberID }.flatMap(\.peerURLs),
            .removal(of: identity),
            security: security.calling?.identity, within: PeerReport.timeout + configuration.latencyAllowance)
        let data = Provenance(
            membership, history: membership.history, last: try? LogOutline(of: directory.wal).last)
        return Removal(of: data, PeerReports(responses, for: data))
    }
}
