import HTTP
import Logging
import Net
import Raft
import Store
import Telemetry
import Wire

/// Answers the requests to the peer port: those below `/raft` itself, all others by the pages it was given.
final class RaftPages: WebApplication {
    private let context: PeerContext
    private let peers: PeerTable
    private let snapshots: SnapshotReceiver
    private let others: any WebApplication
    /// A member whose stream is refused asks again ten times a second.
    private var mismatchLines = LineBudget(lines: 1, per: .seconds(10))

    private static let smallBodyBytesMax = 64 * 1024

    init(
        _ context: PeerContext, peers: PeerTable, snapshots: SnapshotReceiver, others: any WebApplication
    ) {
        self.context = context
        self.peers = peers
        self.snapshots = snapshots
        self.others = others
    }

    func handle(_ request: WebRequest, _ responder: WebResponder) {
        // No member sends that header, and a page in a browser cannot leave it out of a POST.
        if request.header("Origin") != nil { return responder.respond(text(403, "no page may call a peer")) }
        switch request.path {
        case "/raft": responder.respond(takeMessage(request))
        case "/raft/snapshot": responder.respond(snapshots.refusal(ofEmpty: request))
        case "/raft/probing": responder.respond(probing())
        case PeerHeaders.programPath:
            var answer = text(200, "swift-etcd")
            answer.headers.append(WebHeader(PeerHeaders.snapshotParts, "1"))
            responder.respond(answer)
        case let path where path.hasPrefix("/raft/stream/"): openStream(request, responder)
        case let path where path.hasPrefix("/raft/"):
            responder.respond(text(404, "404 page not found"))
        default: others.handle(request, responder)
        }
    }

    func bodyReceiver(_ head: WebRequest, _ responder: WebResponder) -> (any WebBodyReceiver)? {
        switch head.path {
        case _ where head.header("Origin") != nil: nil
        case "/raft/snapshot": snapshots.receiver(head, responder)
        case "/raft": nil
        case let path where path.hasPrefix("/raft/"): nil
        default: others.bodyReceiver(head, responder)
        }
    }

    /// Only a message of Raft is large. One of another cluster or release is refused whatever it holds.
    func bodyBytesMax(_ head: WebRequest) -> Int {
        let isMessage =
            head.path == "/raft" && PeerHeaders.refusal(head, method: "POST", context.identity) == nil
        return isMessage ? .max : Self.smallBodyBytesMax
    }

    /// POST /raft. A message for another member gets 412, and not 403 as in etcd. By a 403 a sender that has
    /// an old address of this member would believe that it was removed, and stop.
    private func takeMessage(_ request: WebRequest) -> WebResponse {
        if let refusal = PeerHeaders.refusal(request, method: "POST", context.identity) { return refusal }
        let sender = peers.learn(request)
        if let sender, context.removed.contains(sender) { return removedMember() }
        let message: Message?
        do throws(StreamError) {
            // Safe: the span ends with the call.
            message = unsafe try Message.received(request.body.span.bytes)
        } catch {
            return text(400, "error unmarshalling raft message")
        }
        if let sender { peers[sender]?.metrics.receivedBytes.add(request.body.count) }
        guard let message else {
            if request.body.isEmpty { return text(400, "error unmarshalling raft message") }
            return WebResponse(status: 204, headers: clusterHeader)
        }
        guard message.to == context.identity.member else { return text(412, "to field mismatch") }
        if context.removed.contains(message.from) { return removedMember() }
        if let sender { context.host?.met(sender, etcd: PeerHeaders.etcdVersion(request.headers)) }
        context.deliver(message)
        return WebResponse(status: 204, headers: clusterHeader)
    }

    private func removedMember() -> WebResponse {
        PeerHeaders.json(403, "the member has been removed from the cluster", context.identity)
    }

    /// GET /raft/stream/msgapp/<id> or /raft/stream/message/<id>, in the order of etcd's checks.
    private func openStream(_ request: WebRequest, _ responder: WebResponder) {
        if let refusal = PeerHeaders.refusal(request, method: "GET", context.identity) {
            let cluster = request.header(PeerHeaders.cluster).flatMap { UInt64($0, radix: 16) }
            if let cluster, let member = request.header(PeerHeaders.to).flatMap({ MemberID(hex: $0) }) {
                context.host?.called(byCluster: cluster, from: PeerHeaders.senderURLs(request), as: member)
            }
            return respond(responder, refusal)
        }
        let slash = request.path.lastIndex(of: "/") ?? request.path.startIndex
        let directory = request.path[..<slash]
        guard let kind = StreamKind.allCases.first(where: { $0.path == directory }) else {
            return respond(responder, text(404, "invalid path"))
        }
        guard let from = MemberID(hex: request.path[slash...].dropFirst()) else {
            return respond(responder, text(404, "invalid from"))
        }
        if context.removed.contains(from) {
            // An old disk that was forced must not end the members which dial its successor at this URL.
            let meant =
                request.header(PeerHeaders.to).flatMap { MemberID(hex: $0) } ?? context.identity.member
            let isMeant = meant == context.identity.member
            return respond(responder, isMeant ? text(410, "removed member") : text(412, "to field mismatch"))
        }
        guard let peer = peers[from], peer.isMember else {
            peers.learn(from, PeerHeaders.senderURLs(request))
            return respond(responder, text(404, "error sender not found"))
        }
        guard request.header(PeerHeaders.to) == context.identity.member.hex else {
            reportMismatch(from: from, to: request.header(PeerHeaders.to) ?? "")
            return respond(responder, text(412, "to field mismatch"))
        }
        let own = [versionHeader, PeerHeaders.respectsTerms] + PeerHeaders.ofLineage(context.identity)
        peer.accept(
            kind, of: PeerHeaders.program(request), responder,
            WebResponse(status: 200, headers: clusterHeader + own))
    }

    /// The cluster knows this address under another ID. Start scripts such as Bitnami's wait for these words
    /// to learn that the member was replaced.
    private func reportMismatch(from sender: MemberID, to wanted: String) {
        guard mismatchLines.take(at: context.loop.now.nanoseconds) != nil else { return }
        context.logger.warning(
            "ignored streaming request; ID mismatch",
            metadata: [
                "local-member-id": "\(context.identity.member.hex)", "remote-peer-id-from": "\(sender.hex)",
                "remote-peer-id-header": "\(wanted.prefix(16))",
            ])
    }

    private func respond(_ responder: WebResponder, _ response: WebResponse) {
        var response = response
        response.headers.append(versionHeader)
        responder.respond(response)
    }

    private func probing() -> WebResponse {
        let json = JSONWriter.object { json in
            json.flag("OK", true)
            json.text("Now", utcTimestamp())
        }
        return WebResponse(
            status: 200, headers: [WebHeader("Content-Type", "text/plain; charset=utf-8")],
            body: json.bytes + "\n".utf8)
    }

    private var clusterHeader: [WebHeader] {
        [WebHeader(PeerHeaders.cluster, String(context.identity.cluster, radix: 16))]
    }

    private var versionHeader: WebHeader { WebHeader(PeerHeaders.version, context.identity.toldVersion()) }

    private func text(_ status: Int, _ body: String) -> WebResponse {
        PeerHeaders.text(status, body, context.identity)
    }
}
