import EtcdAPI
import HTTP
import Raft
import Scheduling
import Services
import Store
import Wire

/// A watch stream of a `User` with two watchers, which stays open while root changes the accounts.
final class UserWatch: GRPCResponseHandler {
    private let user: String
    private let connection: ClientConnection
    /// What the member had applied when the stream began.
    private let applied: LogIndex
    /// The keys of the watchers, whose ids are their places plus one.
    private let spans: [Operation.KeySpan]
    private var openIDs: Set<Int64> = []

    init(of spans: [Operation.KeySpan], as credentials: Credentials, over connection: ClientConnection) {
        (user, self.connection, self.spans) = (credentials.user, connection, spans)
        applied = connection.member.running?.published ?? LogIndex(0)
        let cluster = connection.cluster
        connection.uncontrolledBytes = cluster.serving.limits.serving.sharedEventBytesMin * 2 + 2_000
        let stream = connection.call(.watch, self, as: credentials)
        for (place, span) in spans.enumerated() {
            // A WatchRequest {1 create_request {7 watch_id}}.
            var (request, message) = ([UInt8](), [UInt8]())
            span.append(to: &request)
            request.appendField(7, Int64(place + 1))
            message.appendField(1, always: request)
            stream.send(message)
        }
    }

    var isWatching: Bool { connection.isOpen && !openIDs.isEmpty }

    /// Whether one of its watchers lives although the newest accounts forbid it.
    var outlivesItsPermission: Bool {
        let accounts = connection.cluster.referee.model.accounts
        return isWatching
            && openIDs.contains { accounts.refusal(of: .range(.init(span: span($0))), by: user) != nil }
    }

    func close() { connection.close() }

    private func span(_ id: Int64) -> Operation.KeySpan { spans[Int(id) - 1] }

    func message(_ call: GRPCClientCall, _ bytes: borrowing RawSpan) {
        let (answer, referee) = (WatchAnswer(bytes.copied()[...]), connection.cluster.referee)
        if answer.isCancelled {
            if openIDs.remove(answer.watchID) != nil, answer.compactRevision == 0 { denied(answer.watchID) }
        } else if answer.isCreated {
            openIDs.insert(answer.watchID)
        }
        for event in answer.events
        where !referee.access.allows(eventAt: event.pair.mod, of: span(answer.watchID), to: user) {
            referee.fail("the watch of '\(user)' gets revision \(event.pair.mod) without a permission")
        }
    }

    func ended(_ call: GRPCClientCall, _ status: GRPCStatus) {
        let ended = exchange(&openIDs, with: [])
        if status.code == .permissionDenied { ended.sorted().forEach(denied) }
    }

    private func denied(_ id: Int64) {
        let cluster = connection.cluster
        cluster.count(.watchLosesItsPermission)
        if cluster.referee.access.hasDenied(span(id), to: user, since: applied) { return }
        cluster.referee.fail("a watch of '\(user)' is ended although it has kept its permission")
    }
}
