import Drivers
import EtcdAPI
import MemberCore
import Net
import Raft
import Replication
import Services
import Store
import SwiftProtobuf
import Wire

/// Proposes the supervisor's requests, one at a time, and says how each has ended. Belongs to the peers
/// thread.
final class OwnRequests {
    private let store: MemberStore
    private let links: MemberLinks
    private let port: PeerPort
    private let timeout: Duration
    private var rootPassword: RootPassword?
    private var underWay: (id: UInt64, request: OwnRequest, timer: Timer, done: (Bool) -> Void)?

    init(
        _ store: MemberStore, _ links: MemberLinks, _ port: PeerPort, timeout: Duration,
        rootPassword: RootPassword?
    ) {
        (self.store, self.links, self.port) = (store, links, port)
        (self.timeout, self.rootPassword) = (timeout, rootPassword)
    }

    /// `done` is told whether the request has succeeded.
    func propose(_ request: OwnRequest, _ done: @escaping (Bool) -> Void) {
        let id = port.queries.drawID()
        let timer = port.loop.schedule(after: timeout) { [weak self] in self?.end(succeeded: false) }
        underWay = (id, request, timer, done)
        links.switchboard.deliver(
            .proposals([ProposedEntry(tag: id, data: entry(of: request, id: id))]),
            to: links.switchboard.replica)
    }

    /// Has to be called with all that the peers thread is told.
    func take(_ input: LoopInput) {
        guard let id = underWay?.id else { return }
        switch input {
        case .applied(let batch):
            if let reply = batch.replies.first(where: { $0.id == id }) {
                end(succeeded: reply.outcome.isSuccess)
            }
        case .answered(.dropped(let ids, _)) where ids.contains(id): end(succeeded: false)
        // 1. A member that joins publishes itself while its snapshot is on the way.
        // 2. The snapshot contains the effect of that entry: no response comes, and its clients would wait.
        case .restored: end(succeeded: false)
        default: break
        }
    }

    private func end(succeeded: Bool) {
        guard let (_, request, timer, done) = underWay.take() else { return }
        port.loop.cancel(timer)
        if request == .authentication { rootPassword?.finished(succeeded: succeeded) }
        done(succeeded)
    }

    private func entry(of request: OwnRequest, id: UInt64) -> [UInt8] {
        let peers = Compatibility(store.membership, programs: links.engine.peerPrograms)
        var asker = store.auth.ownIdentity
        let content: (kind: InternalRaftRequest.Kind, bytes: [UInt8])
        switch request {
        case .announcement(let announcement):
            return announcement.entry(id: id, by: asker, isBare: peers.mayHaveEtcd3_4)
        case .endDowngrade: content = (.downgradeInfoSet, [])
        case .alarm(let alarm): content = (.alarm, alarm.activation)
        case .compaction(let revision):
            content = (.compaction, CompactionRequest.with { $0.revision = revision }.encoded)
        case .authentication:
            guard let rootPassword else { fatalError("Authentication is turned on without a password.") }
            (asker, content) = (AuthIdentity(), rootPassword.request(beside: peers))
        }
        let bytes = content.bytes
        var data: [UInt8] = []
        // The span does not outlive `bytes`.
        unsafe data.appendInternalRaftRequest(
            content.kind, bytes.span.bytes, id: id, username: asker.user, authRevision: asker.revision)
        return data
    }
}

extension Outcome {
    /// A compaction at a revision that is compacted already counts as done.
    fileprivate var isSuccess: Bool {
        if case .failure(let error) = self { return error == .compacted }
        return true
    }
}
