import HTTP
import Raft
import Telemetry

/// Sends messages to one peer by `POST /raft`, one request for each, until its streams are up.
///
/// Requests overtake each other. A follower rejects an append that comes too early, and the leader then sends
/// its whole window again. So appends have a queue of their own, and are posted one at a time.
final class Pipeline {
    private unowned let peer: Peer
    private let context: PeerContext
    private var queue = MessageQueue()
    private var postCount = 0
    private var appends = MessageQueue()
    private var isPostingAppend = false
    private var isClosed = false

    init(_ peer: Peer, _ context: PeerContext) {
        self.peer = peer
        self.context = context
    }

    /// Returns false when too many messages wait, when no URL is known, or when the peer hangs.
    func send(_ message: Message) -> Bool {
        guard !isClosed, !peer.hangs, peer.urls.current != nil, hasRoom(for: message) else { return false }
        if message.isAppend { appends.append(message) } else { queue.append(message) }
        postNext()
        return true
    }

    /// Raft repeats every message but a proposal, whose client would wait for the whole request timeout.
    private func hasRoom(for message: Message) -> Bool {
        if case .proposal = message.payload { return queue.hasRoom(context.settings) }
        return (message.isAppend ? appends : queue).count < context.settings.pipelineMessagesMax
    }

    var hasAppends: Bool { isPostingAppend || !appends.isEmpty }

    /// Gives up the oldest append that waits.
    func takeAppend() -> Message? { appends.popFirst() }

    func close() {
        isClosed = true
        (queue, appends) = (MessageQueue(), MessageQueue())
    }

    private func postNext() {
        if peer.hangs { (queue, appends) = (MessageQueue(), MessageQueue()) }
        while postCount < context.settings.pipelineConnectionsMax, let url = peer.urls.current,
            let message = (isPostingAppend ? nil : appends.popFirst()) ?? queue.popFirst()
        {
            post(message, url)
        }
    }

    private func post(_ message: Message, _ url: String) {
        let isAppend = message.isAppend
        if isAppend { isPostingAppend = true }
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
            if isAppend { isPostingAppend = false }
            switch result {
            case .success(let answer) where answer.status == 204: peer.metrics.sentBytes.add(size)
            case .success(let answer) where answer.status == 403: context.removed(by: peer.id)
            case .success, .failure:
                // The follower would reject those behind it.
                if isAppend { appends = MessageQueue() }
                peer.urls.leave(url)
                peer.metrics.sentFailures.add()
                context.host?.unreachable(peer.id)
            }
            postNext()
        }
    }
}

extension Message {
    var isAppend: Bool { if case .append = payload { true } else { false } }
}
