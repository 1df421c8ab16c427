import Logging
import Net
import Peers
import Store
import Synchronization

/// Compares the keys of this member with those of all others before it serves (feature InitialCorruptCheck).
/// A different hash at the same revision and the same compaction ends the start. Members that do not answer,
/// or have another revision, are ignored. Belongs to the peers thread.
final class InitialCorruptionCheck {
    private let isEnabled: Bool
    private let membership: Membership
    private let findings: PeerFindings
    private let logger: Logger
    private let fatal: FatalError
    private let client: PeerClient
    private let pages: ActionPages
    private var missing = 0

    init(
        isEnabled: Bool, membership: Membership, findings: PeerFindings, logger: Logger, fatal: FatalError,
        client: PeerClient, pages: ActionPages
    ) {
        self.isEnabled = isEnabled
        self.membership = membership
        self.findings = findings
        self.logger = logger
        self.fatal = fatal
        self.client = client
        self.pages = pages
    }

    /// Starts the check. `Member.isChecked` becomes true when the member may serve.
    func begin() {
        let others = membership.members.filter { $0.id != membership.localID }
        guard isEnabled, !others.isEmpty else {
            return pass()
        }
        missing = others.count
        logger.info(
            "starting initial corruption check",
            metadata: ["local-member-id": "\(membership.localID.hex)"])
        pages.hashKV(revision: 0) { [self] answer in
            guard case .hash(let own) = answer else { return pass() }
            for other in others { compare(own, with: other) }
        }
    }

    private func compare(_ own: HashAnswer.Hash, with other: ClusterMember) {
        CorruptionMonitor.ask(
            client, other, revision: own.hashRevision, cluster: membership.clusterID, logger: logger
        ) {
            [self] answer in
            if case .hash(let theirs)? = answer, own.contradicts(theirs) {
                fatal(
                    "checkInitialHashKV failed: found different hash values from remote peer "
                        + "\(other.id.hex) at revision \(own.hashRevision): \(own.hash) here, "
                        + "\(theirs.hash) there. One of the two is damaged: compare `etcdctl endpoint "
                        + "hashkv --cluster`, and replace the member that differs from the others")
            }
            missing -= 1
            if missing > 0 { return }
            logger.info(
                "initial corruption checking passed; no corruption",
                metadata: ["local-member-id": "\(membership.localID.hex)"])
            pass()
        }
    }

    private func pass() { findings.isChecked.store(true, ordering: .releasing) }
}
