import EtcdAPI
import HTTP
import Journal
import MVCC
import Net
import Peers
import Raft
import Recovery
import Replication
import Scheduling
import Services
import Store
import Supervision

/// The pages of the peer port that make this member do something. `PeerPages` has those that only report
/// local state. Belongs to the peers thread.
final class ActionPages: WebApplication {
    /// These two have to be set before the first request.
    var vouchers: PromotionVouchers?
    var report: ((PeerReport.Question) -> PeerReport.Running)?
    private let membership: Membership
    private let keyspace: Keyspace
    private let auth: AuthStore
    private let lessor: Lessor
    /// Makes long answers, so that heartbeats do not wait for them.
    let jobs: BackgroundJobs
    private let engine: any Engine
    private let queries: LeaderQueryHandler
    private let known: PeerPages
    private var hashes: [UInt64: (revision: Int64, answer: (HashAnswer) -> Void)] = [:]

    init(store: MemberStore, engine: any Engine, queries: LeaderQueryHandler) {
        membership = store.membership
        keyspace = store.keyspace
        auth = store.auth
        lessor = store.lessor
        jobs = BackgroundJobs(engine)
        self.engine = engine
        self.queries = queries
        known = PeerPages(membership: membership)
    }

    func handle(_ request: WebRequest, _ responder: WebResponder) {
        switch request.path {
        case LeaderWire.keepAlivePath, LeaderWire.timeToLivePath, LeaderWire.changePath:
            ask(request, responder, allow: [])
        case PeerReport.path: tellReport(request, responder)
        case "/members/hashkv": hash(request, responder)
        case "/downgrade/enabled": tellDowngrade(request, responder)
        case let path where path.hasPrefix(LeaderWire.promotePath):
            ask(request, responder, allow: [WebHeader("Allow", "POST")])
        default: known.handle(request, responder)
        }
    }

    private func tellReport(_ request: WebRequest, _ responder: WebResponder) {
        guard let report, let question = PeerReport.Question.of(request) else {
            return known.handle(request, responder)
        }
        let respond = { [known] (isConfirmed: Bool) in
            var (page, own) = (known.answer(method: request.method, path: request.path), report(question))
            own.isConfirmed = isConfirmed
            page.headers += PeerReport.running(own).headers
            responder.respond(page)
        }
        guard question == .confirmation, engine.status.leader != nil else { return respond(false) }
        queries.afterReadPoint(respond)
    }

    /// A joiner of etcd asks this. It cannot read the answer with a line feed behind it.
    private func tellDowngrade(_ request: WebRequest, _ responder: WebResponder) {
        guard request.method == "GET" else {
            return responder.respond(.text(405, "Method Not Allowed", headers: [WebHeader("Allow", "GET")]))
        }
        queries.whenUpToDate { [membership] in
            let headers = [
                WebHeader("Content-Type", "text/plain"),
                WebHeader("X-Etcd-Cluster-Id", String(membership.clusterID, radix: 16)),
            ]
            responder.respond(
                WebResponse(
                    status: 200, headers: headers, body: Array("\(membership.downgrade.enabled)".utf8)))
        }
    }

    private func ask(_ request: WebRequest, _ responder: WebResponder, allow: [WebHeader]) {
        if let answer = vouchers?.answer(request) { return responder.respond(answer) }
        guard request.method == "POST" else {
            return responder.respond(.text(405, "Method Not Allowed", headers: allow))
        }
        let token = request.header("Authorization").map { AuthStore.token(ofAuthorization: Array($0.utf8)) }
        guard let wanted = LeaderWire.request(path: request.path, body: request.body, token: token) else {
            let isPromotion = request.path.hasPrefix(LeaderWire.promotePath)
            return responder.respond(
                isPromotion
                    ? .text(404, "membership: ID not found") : .text(400, "error unmarshalling request"))
        }
        if case .timeToLive(let lease, wantsKeys: true) = wanted,
            lessor.keyCount(of: lease) > ReadLimits().portionWork
        {
            return tellManyKeys(of: lease, responder)
        }
        let asker = LeaderWire.asker(of: request)
        let admit = { [queries] isFromMember in
            queries.admit(wanted, of: asker, isFromMember: isFromMember) {
                responder.respond(LeaderWire.encode($0, to: wanted))
            }
        }
        if request.peerCommonName != nil { return admit(true) }
        guard auth.isEnabled, case .promote(let learner, nil) = wanted, let vouchers else {
            return admit(false)
        }
        vouchers.ask(about: learner, admit)
    }

    /// Members of etcd and of release 1.0 ask for these. Later ones list their own.
    private func tellManyKeys(of lease: Int64, _ responder: WebResponder) {
        let query = LeaderQuery.timeToLive(lease: lease, wantsKeys: false)
        queries.handle(query) { [jobs, queries, lessor] answer in
            guard case .timeToLive(let found) = answer else {
                return responder.respond(LeaderWire.encode(answer, to: query))
            }
            jobs.start(queries.drawID(), in: Lane(client: 0, part: 0)) {
                let whole = lessor.addingKeys(of: lease, to: found)
                return LeaderWire.encode(whole.map { .timeToLive($0) } ?? .failed(.leaseNotFound), to: query)
            } then: {
                responder.respond($0 ?? .text(408, "etcdserver: request timed out"))
            }
        }
    }

    // HashKV.

    /// Computes the hash of this member's keys. `answer` is called later on this thread.
    func hashKV(revision: Int64, _ answer: @escaping (HashAnswer) -> Void) {
        let id = queries.drawID()
        hashes[id] = (revision, answer)
        engine.perform(id, .hashKV(revision: revision))
    }

    private func hash(_ request: WebRequest, _ responder: WebResponder) {
        if let cluster = request.header("X-Etcd-Cluster-ID"),
            cluster != String(membership.clusterID, radix: 16)
        {
            return responder.respond(.text(412, "cluster ID mismatch"))
        }
        guard let revision = HashAnswer.revision(ofRequest: request.body) else {
            return responder.respond(.text(400, "error unmarshalling request"))
        }
        hashKV(revision: revision) { responder.respond($0.response) }
    }

    /// Has to be called when a maintenance operation that this thread has requested is finished.
    func performed(_ id: UInt64, _ result: MaintenanceResult) {
        guard let (_, answer) = hashes.removeValue(forKey: id) else { return }
        switch result {
        case .hashKV(let hash, let compactRevision, let hashRevision):
            let keys = KeysHash(hash: hash, compactRevision: compactRevision, hashRevision: hashRevision)
            answer(.hash(keys, revision: keyspace.currentRevision))
        case .compacted: answer(.refused("mvcc: required revision has been compacted"))
        case .futureRevision: answer(.refused("mvcc: required revision is a future revision"))
        case .failed(let text): answer(.refused(text))
        default: fatalError("A request for a hash was answered with something else: \(result)")
        }
    }
}
