import DaemonConfiguration
import HTTP
import MVCC
import Net
import Peers
import Raft
import Store
import TLS
import Wire

/// Compares the state of another member with this one, with what every etcd can be asked.
/// Belongs to the peers thread.
///
///     1. note the own revisions
///     2. have the other catch up     /downgrade/enabled, which etcd answers after a read round from 3.5 on
///     3. ask for its newest hash     /members/hashkv
///     4. ask for its auth revision   /metrics of its client port, if there have ever been users or roles
///     5. ask for its members         /members
///     6. catch up, and hash the own keys at the revision of 3
///
/// An equal member cannot be ahead of this one after 6, nor behind 1 if 2 has worked. So neither lag nor
/// load looks like a difference.
///
/// Before 3.4 etcd tells other members no hash. Its client port then serves for 2 (/health) and for 3
/// (Status), and only the revision and the members are compared.
final class MemberComparison {
    enum Result: Equatable {
        /// The keys are equal through `revision`. `isCurrent`: the other had caught up.
        case same(revision: Int64, isCurrent: Bool)
        /// `what` differs at `revision` or before.
        case different(what: String, revision: Int64)
        /// There was no answer, or a compaction came between the two hashes.
        case unknown
    }

    /// The numbers of a member that only grow.
    struct Revisions {
        var keys: Int64
        /// These two are nil if the member could not be asked.
        var compaction: Int64?
        var auth: UInt64?

        /// The name of the first number that is above that of `other`.
        func excess(over other: Revisions) -> String? {
            if keys > other.keys { return "revision" }
            if let compaction, let theirs = other.compaction, compaction > theirs {
                return "compacted revision"
            }
            if let auth, let theirs = other.auth, auth > theirs { return "auth revision" }
            return nil
        }
    }

    /// True while this member has to find out by itself whether it has more than the others.
    var isHealing = false
    private let store: MemberStore
    private let peers: PeerClient
    private let clients: PeerClient
    private let pages: ActionPages
    private let queries: LeaderQueryHandler
    /// Called with what the operator should know about a member, although it is no difference.
    var warn: (ClusterMember, String) -> Void = { _, _ in }

    /// What the other member has told in the steps 2 to 4.
    private struct Report {
        var revisions: Revisions
        var hash: HashAnswer.Hash?
        var isCurrent: Bool
    }

    private static let timeout: Duration = .seconds(5)
    private static let hashTimeout: Duration = .seconds(120)
    private static let authMetric = Array("etcd_debugging_auth_revision ".utf8)

    init(
        _ configuration: ServerConfiguration, _ store: MemberStore, _ peers: PeerClient, _ pages: ActionPages,
        _ queries: LeaderQueryHandler, loop: EventLoop
    ) {
        self.store = store
        self.peers = peers
        clients = PeerClient(forClientPorts: configuration.security.client, loop: loop)
        clients.latencyAllowance = configuration.latencyAllowance
        self.pages = pages
        self.queries = queries
    }

    private var own: Revisions {
        Revisions(
            keys: store.keyspace.currentRevision, compaction: store.keyspace.compactedRevision,
            auth: store.auth.revision)
    }

    /// Calls `done` once. The peer URL is chosen by `turn`.
    func compare(
        _ other: ClusterMember, _ program: PeerProgram, turn: Int, _ done: @escaping (Result) -> Void
    ) {
        guard !other.peerURLs.isEmpty else { return done(.unknown) }
        let (url, before) = (other.peerURLs[turn % other.peerURLs.count], own)
        let stagesBefore = stages
        report(of: other, program, at: url) { [self] report in
            guard let report else { return done(.unknown) }
            let (theirs, isCurrent) = (report.revisions, report.isCurrent)
            members(at: url) { [self] members in
                queries.afterReadPoint { [self] isReached in
                    guard isReached else { return done(.unknown) }
                    let what =
                        theirs.excess(over: own) ?? (isCurrent ? before.excess(over: theirs) : nil)
                        ?? members.flatMap {
                            difference($0, of: other, program, isCurrent ? stagesBefore : [:])
                        }
                    if let what {
                        return done(.different(what: what, revision: max(theirs.keys, before.keys)))
                    }
                    if let hash = report.hash { return compareKeys(with: hash, isCurrent: isCurrent, done) }
                    // Writes that are under way may hide a difference of a few revisions.
                    done(
                        isCurrent && before.keys == own.keys
                            ? .same(revision: theirs.keys, isCurrent: true) : .unknown)
                }
            }
        }
    }

    private func report(
        of other: ClusterMember, _ program: PeerProgram, at url: String, _ done: @escaping (Report?) -> Void
    ) {
        guard program.tellsHash else { return status(of: other, at: other.clientURLs[...], done) }
        catchUp(url, program) { [self] isCurrent in
            hash(at: url) { [self] hash in
                guard let hash else { return done(nil) }
                authRevision(of: other, at: other.clientURLs[...]) { auth in
                    let theirs = Revisions(
                        keys: hash.hashRevision, compaction: hash.compactRevision, auth: auth)
                    done(Report(revisions: theirs, hash: hash, isCurrent: isCurrent))
                }
            }
        }
    }

    /// Asks an etcd before 3.4, which answers /health when it has applied an entry of its own.
    private func status(
        of other: ClusterMember, at urls: ArraySlice<String>, _ done: @escaping (Report?) -> Void
    ) {
        guard let url = urls.first else {
            if other.isStarted {
                warn(other, "a member is not compared: its client URLs do not tell its status")
            }
            return done(nil)
        }
        clients.request("GET", url: url, path: "/health", timeout: Self.timeout) { [self] result in
            let health = (try? result.get().body).flatMap { JSONValue(parsing: $0) }?["health"]
            clients.request(
                "POST", url: url, path: "/v3alpha/maintenance/status", body: Array("{}".utf8),
                timeout: Self.timeout
            ) { [self] result in
                let header = (try? result.get().body).flatMap { JSONValue(parsing: $0) }?["header"]
                // A client URL such as localhost may lead to another member.
                guard header?["member_id"]?.text == String(other.id.rawValue),
                    let revision = header?["revision"]?.text.flatMap({ Int64($0) })
                else { return status(of: other, at: urls.dropFirst(), done) }
                done(Report(revisions: Revisions(keys: revision), isCurrent: health?.text == "true"))
            }
        }
    }

    private var stages: [MemberID: MemberListComparison.Stage] {
        MemberListComparison.stages(store.membership.members, removed: store.membership.removedIDs)
    }

    /// Names the voters in which the lists differ. A learner is only warned of, because it changes no quorum.
    private func difference(
        _ members: [ClusterMember], of other: ClusterMember, _ program: PeerProgram,
        _ before: [MemberID: MemberListComparison.Stage]
    ) -> String? {
        let lists = MemberListComparison(
            theirs: MemberListComparison.stages(members), before: before, now: stages,
            mistakesLearners: program.isEtcd && EtcdRelease(program.version).has(.updatedLearner))
        for id in lists.learners {
            warn(
                other,
                "only some members have the learner \(id.hex): promote or remove it at one that lists it")
        }
        return lists.voters.isEmpty ? nil : "voters (\(lists.voters.map(\.hex).joined(separator: ", ")))"
    }

    private func members(at url: String, _ done: @escaping ([ClusterMember]?) -> Void) {
        peers.request("GET", url: url, path: "/members", timeout: Self.timeout) { result in
            done((try? result.get().body).flatMap(ClusterMember.list(parsing:)))
        }
    }

    private func catchUp(_ url: String, _ program: PeerProgram, _ done: @escaping (Bool) -> Void) {
        // A member of this server finds out by itself that it is behind.
        guard program.isEtcd || isHealing, program.version >= ClusterVersion(major: 3, minor: 5) else {
            return done(false)
        }
        peers.request("GET", url: url, path: "/downgrade/enabled", timeout: Self.timeout) {
            done((try? $0.get().status) == 200)
        }
    }

    private func hash(at url: String, _ done: @escaping (HashAnswer.Hash?) -> Void) {
        let cluster = WebHeader("X-Etcd-Cluster-ID", String(store.membership.clusterID, radix: 16))
        peers.request(
            "GET", url: url, path: "/members/hashkv", headers: [cluster],
            body: HashAnswer.request(revision: 0),
            timeout: Self.hashTimeout
        ) { result in
            guard let response = try? result.get(), case .hash(var hash)? = HashAnswer(response, asked: 0)
            else { return done(nil) }
            if hash.hashRevision == 0 { hash.hashRevision = hash.revision }
            done(hash)
        }
    }

    private func authRevision(
        of other: ClusterMember, at urls: ArraySlice<String>, _ done: @escaping (UInt64?) -> Void
    ) {
        guard store.auth.revision > 1, other.isStarted else { return done(nil) }
        guard let url = urls.first else {
            warn(
                other,
                "users and roles are not compared with a member: /metrics of its client URLs cannot be read")
            return done(nil)
        }
        clients.request("GET", url: url, path: "/metrics", timeout: Self.timeout) { [self] result in
            let lines = (try? result.get().body)?.split(separator: UInt8(ascii: "\n")) ?? []
            func value(_ name: [UInt8]) -> Double? {
                lines.first { $0.starts(with: name) }
                    .flatMap { Double(String(decoding: $0.dropFirst(name.count), as: UTF8.self)) }
            }
            // A client URL such as localhost may lead to another member.
            guard value(Array("etcd_server_id{server_id=\"\(other.id.hex)\"} ".utf8)) == 1,
                let revision = value(Self.authMetric).flatMap({ UInt64(exactly: $0) })
            else { return authRevision(of: other, at: urls.dropFirst(), done) }
            done(revision)
        }
    }

    private func compareKeys(
        with theirs: HashAnswer.Hash, isCurrent: Bool, _ done: @escaping (Result) -> Void
    ) {
        let revision = theirs.hashRevision
        // Asked for by its number, the revision of a compaction gives the hash from before that compaction.
        pages.hashKV(revision: revision == store.keyspace.compactedRevision ? 0 : revision) {
            [store] answer in
            guard case .hash(let own) = answer, own.hashRevision == revision,
                own.compactRevision == theirs.compactRevision
            else { return done(.unknown) }
            if own.hash == theirs.hash { return done(.same(revision: revision, isCurrent: isCurrent)) }
            // Without a key, the hash of etcd depends on how far its compaction is (`HashRule.keptAt`).
            let isUnstable = own.compactRevision > 0 && store.keyspace.memory.liveKeys == 0
            done(isUnstable ? .unknown : .different(what: "keys", revision: revision))
        }
    }
}

extension PeerProgram {
    /// Whether its peer port has /members/hashkv.
    var tellsHash: Bool { !isEtcd || version >= .v3_4 }
}

extension PeerClient {
    /// A client for the client ports of other members, which shows this member's certificate for that port.
    /// It sends nothing secret.
    convenience init(forClientPorts flags: ServerConfiguration.TLS, loop: EventLoop) {
        func given(_ file: String) -> String? { file.isEmpty ? nil : file }
        let settings = TLSSettings(
            certificateFile: given(flags.clientCertificateFile) ?? given(flags.certificateFile),
            keyFile: given(flags.clientKeyFile) ?? given(flags.keyFile), peer: .anyone,
            protocols: ["http/1.1"])
        let connector = Connector(loop: loop, budget: ConnectionBudget(limit: 32))
        self.init(
            loop: loop,
            dialer: PeerDialer(
                loop: loop, connector: connector, security: try? TLSIdentity(.client, settings)))
    }
}
