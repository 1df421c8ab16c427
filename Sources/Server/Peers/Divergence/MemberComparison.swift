import DaemonConfiguration
import HTTP
import MVCC
import Net
import Peers
import Raft
import Store
import TLS
import Wire

/// Compares the state of another member with this one, with what every etcd from 3.4 on can be asked.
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
        var compaction: Int64
        /// Nil if the member could not be asked.
        var auth: UInt64?

        /// The name of the first number that is above that of `other`.
        func excess(over other: Revisions) -> String? {
            if keys > other.keys { return "revision" }
            if compaction > other.compaction { return "compacted revision" }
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
    /// Called when the users of a member cannot be compared.
    var usersUnknown: (ClusterMember) -> Void = { _ in }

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
        catchUp(url, program) { [self] isCurrent in
            hash(at: url) { [self] hash in
                guard let hash else { return done(.unknown) }
                authRevision(of: other, at: other.clientURLs[...]) { [self] auth in
                    let theirs = Revisions(
                        keys: hash.hashRevision, compaction: hash.compactRevision, auth: auth)
                    let floor = isCurrent ? before : nil
                    members(at: url) { [self] members in
                        queries.afterReadPoint { [self] isReached in
                            guard isReached else { return done(.unknown) }
                            guard let what = difference(theirs, members, atLeast: floor) else {
                                return compareKeys(with: hash, isCurrent: isCurrent, done)
                            }
                            done(.different(what: what, revision: max(theirs.keys, before.keys)))
                        }
                    }
                }
            }
        }
    }

    /// What the other member has and this one, which has caught up, lacks; or what it lacks of `floor`.
    private func difference(_ theirs: Revisions, _ members: [MemberID], atLeast floor: Revisions?) -> String?
    {
        let known = store.membership
        let stranger = members.first { known.member($0) == nil && !known.isRemoved($0) }
        return theirs.excess(over: own) ?? floor?.excess(over: theirs)
            ?? stranger.map { "members (only there: \($0.hex))" }
    }

    private func members(at url: String, _ done: @escaping ([MemberID]) -> Void) {
        peers.request("GET", url: url, path: "/members", timeout: Self.timeout) { result in
            let members = (try? result.get().body).flatMap(ClusterMember.list(parsing:))
            done(members?.map(\.id) ?? [])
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
            usersUnknown(other)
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
