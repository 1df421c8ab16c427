import DaemonConfiguration
import EtcdAPI
import HTTP
import Logging
import MVCC
import MemberCore
import Net
import Peers
import Raft
import Replication
import Services
import Store
import Wire

/// Compares the keys of all members by their HashKV at one revision while this member leads, every
/// --corrupt-check-time. A member with another hash at the same compaction gets the CORRUPT alarm, which
/// stops the cluster from serving wrong data. With the feature CompactHashCheck the hashes at the last
/// compaction are compared as well, every --compact-hash-check-time. Belongs to the peers thread.
final class CorruptionMonitor {
    private let store: MemberStore
    private let status: MemberStatus
    private let logger: Logger
    private let client: PeerClient
    private let pages: ActionPages
    private let queries: LeaderQueryHandler
    private var periodic: Recurrence
    private var compacted: Recurrence
    /// The last compaction at which the hashes of all members were compared.
    private var judged: Int64 = 0

    private static let timeout: Duration = .seconds(5)

    init(
        configuration: ServerConfiguration, store: MemberStore, status: MemberStatus, logger: Logger,
        client: PeerClient, pages: ActionPages, queries: LeaderQueryHandler
    ) {
        self.store = store
        self.status = status
        self.logger = logger
        self.client = client
        self.pages = pages
        self.queries = queries
        periodic = Recurrence(every: configuration.diagnostics.corruptCheckTime)
        compacted = Recurrence(
            every: configuration.features.isEnabled(.compactHashCheck)
                ? configuration.diagnostics.compactHashCheckTime : .zero)
    }

    func tick(now: MonotonicTime) {
        let leads = status.engineStatus.leader == store.membership.localID
        if periodic.isDue(at: now, while: leads) { check() }
        if compacted.isDue(at: now, while: leads), store.keyspace.compactedRevision > judged {
            checkCompaction()
        }
    }

    private var others: [ClusterMember] {
        store.membership.members.filter { $0.id != store.membership.localID }
    }

    private func check() {
        pages.hashKV(revision: 0) { [weak self] answer in
            guard let self, case .hash(let own) = answer else { return }
            logger.info(
                "comparing the hashes of all members",
                metadata: [
                    "revision": .stringConvertible(own.hashRevision), "hash": .stringConvertible(own.hash),
                ])
            for other in others { compare(own, with: other) }
        }
    }

    /// Asks all members for the hash that they have computed during the last compaction. Members that do not
    /// answer, or have not finished it, are asked again later.
    private func checkCompaction() {
        let revision = store.keyspace.compactedRevision
        pages.hashKV(revision: revision) { [weak self] answer in
            guard let self, case .hash(let own) = answer else { return }
            let poll = CompactionPoll(own, of: store.membership.localID, awaiting: others.count)
            for other in others {
                Self.ask(
                    client, other, revision: revision, cluster: store.membership.clusterID, logger: logger
                ) {
                    [weak self] answer in
                    guard let verdict = poll.heard(answer, from: other.id) else { return }
                    self?.judge(verdict, at: revision)
                }
            }
        }
    }

    private func judge(_ verdict: CompactionPoll.Verdict, at revision: Int64) {
        if verdict.isFinal { judged = max(judged, revision) }
        if verdict.isFinal, verdict.suspects.isEmpty {
            logger.info(
                "finished compaction hash check", metadata: ["compact-revision": .stringConvertible(revision)]
            )
        }
        for suspect in verdict.suspects {
            logger.error(
                "found different compaction hash values",
                metadata: [
                    "remote-peer-id": "\(suspect.hex)", "compact-revision": .stringConvertible(revision),
                ])
            raiseAlarm(for: suspect)
        }
    }

    private func compare(_ own: HashAnswer.Hash, with other: ClusterMember) {
        Self.ask(
            client, other, revision: own.hashRevision, cluster: store.membership.clusterID, logger: logger
        ) {
            [weak self] answer in
            guard let self, case .hash(let theirs)? = answer, own.contradicts(theirs) else { return }
            logger.error(
                "found different hash values from remote peer",
                metadata: [
                    "remote-peer-id": "\(other.id.hex)", "revision": .stringConvertible(own.hashRevision),
                    "local-member-hash": .stringConvertible(own.hash),
                    "remote-peer-hash": .stringConvertible(theirs.hash),
                ])
            raiseAlarm(for: other.id)
        }
    }

    /// Asks a member for its hash, at one of its URLs after the other. The answer is nil if there is none.
    static func ask(
        _ client: PeerClient, _ other: ClusterMember, revision: Int64, cluster: UInt64, logger: Logger,
        _ answer: @escaping (HashAnswer?) -> Void
    ) {
        guard let url = other.peerURLs.first else { return answer(nil) }
        let headers = [WebHeader("X-Etcd-Cluster-ID", String(cluster, radix: 16))]
        client.request(
            "GET", url: url, path: "/members/hashkv", headers: headers,
            body: HashAnswer.request(revision: revision), timeout: timeout
        ) { result in
            switch result {
            case .success(let response): answer(HashAnswer(response, asked: revision))
            case .failure(let error):
                logger.warning(
                    "failed hash kv request",
                    metadata: [
                        "remote-peer-id": "\(other.id.hex)", "remote-peer-endpoint": "\(url)",
                        "error": "\(error)",
                    ])
                var rest = other
                rest.peerURLs.removeFirst()
                ask(client, rest, revision: revision, cluster: cluster, logger: logger, answer)
            }
        }
    }

    private func raiseAlarm(for id: MemberID) {
        if store.alarms.list(.corrupt).contains(where: { $0.member == id }) { return }
        if store.membership.hasEtcd, EtcdRelease(store.membership.servedVersion).has(.corruptAlarm) { return }
        queries.propose(.alarm, AlarmRecord(member: id, kind: .corrupt).activation)
    }
}

extension HashAnswer.Hash {
    /// Whether two hashes at the same revision and the same compaction differ.
    func contradicts(_ other: HashAnswer.Hash) -> Bool {
        hashRevision == other.hashRevision && compactRevision == other.compactRevision && hash != other.hash
    }
}
