import HTTP
import Raft
import Telemetry

/// Sends messages to one peer by `POST /raft`, one request for each, until its streams are up.
final class Pipeline {
    private unowned let peer: Peer
    private let context: PeerContext
    private var queue = MessageQueue()
    private var postCount = 0
    private var isClosed = false

    init(_ peer: Peer, _ context: PeerContext) {
        self.peer = peer
        self.context = context
    }

    /// Returns false when too many messages wait, when no URL is known, or when the peer hangs.
    func send(_ message: Message) -> Bool {
        guard !isClosed, !peer.hangs, peer.urls.current != nil, hasRoom(for: message) else { return false }
        queue.append(message)
        postNext()
        return true
    }

    /// Raft repeats every message but a proposal, whose client would wait for the whole request timeout.
    private func hasRoom(for message: Message) -> Bool {
        if case .proposal = message.payload { return queue.hasRoom(context.settings) }
        return queue.count < context.settings.pipelineMessagesMax
    }

    func close() {
        isClosed = true
        queue = MessageQueue()
    }

    private func postNext() {
        if peer.hangs { queue = MessageQueue() }
        while postCount < context.settings.pipelineConnectionsMax, let url = peer.urls.current,
            let message = queue.popFirst()
        {
            post(message, url)
        }
    }

    private func post(_ message: Message, _ url: String) {
        postCount += 1
        var body: [UInt8] = []
        body.append(WireMessage(message))
        let size = body.count
        context.client.request(
            "POST", url: url, path: "/raft",
            headers: PeerHeaders.ofRequest(context.identity) + [
                WebHeader("Content-Type", "application/protobuf")
            ],
            body: body, timeout: context.settings.answerTimeout
        ) { [self] result in
            guard !isClosed else { return }
            postCount -= 1
            switch result {
            case .success(let answer) where answer.status == 204: peer.metrics.sentBytes.add(size)
            case .success(let answer) where answer.status == 403: context.removed(by: peer.id)
            case .success, .failure:
                peer.urls.leave(url)
                peer.metrics.sentFailures.add()
                context.host?.unreachable(peer.id)
            }
            postNext()
        }
    }
}
