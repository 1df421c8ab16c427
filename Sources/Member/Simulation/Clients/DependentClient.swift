import HTTP

/// A client with several RangeStreams on one connection. For each chunk it makes a Get, and reads no more of
/// that stream until the Get is answered. It has no timeout, and must finish whatever memory there is.
final class DependentClient: ScriptedClient {
    private unowned let cluster: Cluster
    private var chance: Chance
    private var connection: ClientConnection?
    private var calls: [Call] = []

    init(in cluster: Cluster, chance: Chance) { (self.cluster, self.chance) = (cluster, chance) }

    var unfinished: String? {
        calls.first { !$0.isOver }.map {
            "a client whose calls depend on each other waits for \($0.operation)"
        }
    }

    func act() {
        if cluster.phase.isCalm { return }
        let pause = chance.between(100_000, cluster.scenario.wildTime / 4)
        cluster.queue.add(.scriptedClientActs(self), at: cluster.now + pause)
        guard calls.allSatisfy(\.isOver) else { return }
        connection?.close()
        connection = ClientConnection(to: chance.pick(cluster.members), from: "10.5.0.1", window: 64)
        calls = []
        var all = Operation.Query(span: .init(first: 0, end: cluster.scenario.keys), isSerializable: true)
        all.isStreamed = true
        for _ in 0...chance.below(8) {
            begin(all) {}.whenReceived = { [unowned self] in follow($0) }
        }
    }

    private func follow(_ stream: GRPCClientCall) {
        stream.pauseInput()
        let key = Operation.KeySpan(first: chance.below(cluster.scenario.keys))
        begin(Operation.Query(span: key, isSerializable: true)) { stream.resumeInput() }
    }

    @discardableResult private func begin(_ query: Operation.Query, then: @escaping () -> Void) -> Call {
        let call = Call(.range(query), by: "dependent client call \(calls.count)", in: cluster)
        call.isAlone = false
        calls.append(call)
        call.send(over: connection) { _ in then() }
        return call
    }
}
