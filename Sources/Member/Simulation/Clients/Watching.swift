import EtcdAPI
import HTTP
import Scheduling
import Services
import Wire

/// A client that watches one or two ranges on one stream during the whole run, and now and then does not
/// read. When it connects to another member, it goes on behind its last event, as etcd's Go client does, or
/// behind its last header, as Node's etcd3 does.
final class Watching: GRPCResponseHandler {
    /// A stream may always queue 1 KiB. The rest is for the answers to its requests.
    private static let answerBytes = 2_000

    let number: Int
    private var chance: Chance
    /// The id of a watcher is its place here, plus one.
    private var checkers: [WatchChecker] = []
    /// The places of the watchers that the member has confirmed. Only for those does it report progress.
    private var created: [Int] = []
    private var connection: ClientConnection?
    private var stream: GRPCClientCall?
    /// Further streams of the connection, which are not read before this one has had all its events.
    private var leaked: [GRPCClientCall] = []
    /// The events of a response of which more fragments follow.
    private var fragments: [WatchChecker.Seen] = []

    init(number: Int, scenario: Scenario, chance: Chance) {
        self.number = number
        self.chance = chance
        for _ in 0..<self.chance.pick([1, 1, 2]) {
            var span = Operation.KeySpan(first: self.chance.below(scenario.keys))
            if self.chance.happens(500) { span = Operation.KeySpan(first: 0, end: scenario.keys) }
            checkers.append(WatchChecker(span: span, first: 1, wantsPrevious: self.chance.happens(300)))
        }
    }

    /// Connects the client if it is not connected. Now and then it disconnects and goes to another member.
    func act(in cluster: Cluster) -> Bool {
        cluster.queue.add(.watcherActs(number), at: cluster.now + chance.between(20_000, 800_000))
        if cluster.now > cluster.calmBegins + cluster.scenario.calmTime,
            awaitedRevision(in: cluster.referee.model) == nil
        {
            for call in exchange(&leaked, with: []) { call.cancel() }
        }
        if stream != nil, cluster.phase.isCalm { return false }
        if stream == nil || chance.happens(100) { connect(in: cluster) }
        if cluster.phase.isCalm { return true }
        if chance.happens(cluster.scenario.blockedWatchPermille) {
            connection?.stall(for: chance.skewed(1_000, chance.pick([100_000, 3_000_000])))
        }
        // A WatchRequest {3 progress_request}.
        if chance.happens(200) { send(3, []) }
        return true
    }

    private func connect(in cluster: Cluster) {
        let usable = cluster.members.filter { !$0.isRetired && !$0.isSuspect && $0.running != nil }
        guard !usable.isEmpty else { return }
        connection?.close()
        let leaks = cluster.serving.hasScriptedClients && !cluster.phase.isCalm && chance.happens(500)
        connection = ClientConnection(
            to: chance.pick(usable), from: "10.3.0.\(number)",
            window: leaks ? 256 : chance.pick([256, 1 << 20, 1 << 20]))
        connection?.movesOn = number.isMultiple(of: 2)
        leaked = (0..<(leaks ? 3 : 0)).compactMap { _ in leakStream(in: cluster) }
        connection?.uncontrolledBytes =
            (1 + leaked.count) * (cluster.serving.limits.serving.sharedEventBytesMin * 2 + Self.answerBytes)
        (stream, fragments) = (connection?.call(.watch, self), [])
        for place in checkers.indices { create(place, in: cluster) }
    }

    private func leakStream(in cluster: Cluster) -> GRPCClientCall? {
        var (request, message) = ([UInt8](), [UInt8]())
        Operation.KeySpan(first: 0, end: cluster.scenario.keys).append(to: &request)
        request.appendField(6, true)
        message.appendField(1, always: request)
        let call = connection?.call(.watch, self)
        call?.send(message)
        call?.pauseInput()
        return call
    }

    /// Sends a WatchRequest {1 create_request {3 start_revision, 6 prev_kv, 7 watch_id, 8 fragment}}.
    private func create(_ place: Int, in cluster: Cluster) {
        let checker = checkers[place]
        created.removeAll { $0 == place }
        cluster.trace.event(cluster.now, 30, number, UInt64(bitPattern: checker.next))
        cluster.note(
            "watcher \(number).\(place) at member \(connection?.member.place ?? 0) from \(checker.next)")
        var request: [UInt8] = []
        checker.span.append(to: &request)
        request.appendField(3, checker.next)
        request.appendField(6, checker.wantsPrevious)
        request.appendField(7, Int64(place + 1))
        // A fragment waits for the unread streams of its connection.
        request.appendField(8, leaked.isEmpty && chance.happens(300))
        send(1, request)
    }

    private func send(_ field: Int, _ request: [UInt8]) {
        var message: [UInt8] = []
        message.appendField(field, always: request)
        stream?.send(message)
    }

    func message(_ call: GRPCClientCall, _ bytes: borrowing RawSpan) {
        guard call === stream, let cluster = connection?.cluster else { return }
        if let verdict = verdict(on: WatchAnswer(bytes.copied()[...]), in: cluster) {
            cluster.referee.fail("watcher \(number) \(verdict)")
        }
    }

    private func verdict(on answer: WatchAnswer, in cluster: Cluster) -> String? {
        let (place, model) = (Int(answer.watchID) - 1, cluster.referee.model)
        cluster.trace.event(
            cluster.now, 31, number, UInt64(bitPattern: answer.revision ^ answer.watchID << 32))
        if answer.watchID == -1, !answer.isCancelled {
            return created.compactMap {
                checkers[$0].verdict(onProgress: answer.revision, model: model)
            }.first
        }
        guard checkers.indices.contains(place) else { return "gets \(answer)" }
        if answer.isCancelled {
            cluster.note("watcher \(number).\(place) is cancelled, compacted at \(answer.compactRevision)")
            cluster.count(.watcherIsCompacted)
            defer { create(place, in: cluster) }
            return checkers[place].compacted(at: answer.compactRevision, model: model)
        }
        if answer.isCreated { created.append(place) }
        if answer.isFragment { cluster.count(.revisionIsSentInFragments) }
        fragments += answer.events
        if answer.isFragment || fragments.isEmpty { return nil }
        let events = exchange(&fragments, with: [])
        if let verdict = checkers[place].verdict(on: events, model: model) { return verdict }
        if answer.revision < checkers[place].next {
            return "gets events beyond the header \(answer.revision)"
        }
        checkers[place].endDelivery()
        let resumesByHeader = (number + place).isMultiple(of: 2)
        defer { if resumesByHeader { checkers[place].resume(behind: answer.revision) } }
        return checkers[place].verdict(onProgress: answer.revision, model: model)
    }

    func ended(_ call: GRPCClientCall, _ status: GRPCStatus) {
        if call === stream { stream = nil }
    }

    /// The revision from which on one of its watchers has not seen the changes; nil if there is none.
    func awaitedRevision(in model: Model) -> Int64? {
        checkers.indices.first { !checkers[$0].isComplete(in: model) }.map { checkers[$0].next }
    }
}
