import Invariants
import Net

/// Serves gRPC and HTTP/1.1 on one event loop. It accepts connections, detects their protocol and owns them.
///
/// A process has one server for each event loop and each kind of port. Several loops accept from one
/// `ListeningSocket`. All methods must be called on the thread of the loop.
package final class HTTPServer {
    /// While new connections wait for descriptors, so many idle ones are closed in each interval.
    private static let (evictionsMax, evictionInterval) = (256, Duration.seconds(1))
    /// Fewer idle connections of one address are no leak.
    private static let leakedMin = 8

    package let loop: EventLoop
    package let configuration: HTTPConfiguration
    let grpc: (any GRPCApplication)?
    let web: (any WebApplication)?
    private let budget: ConnectionBudget
    /// Called when a client begins with a TLS handshake on a port without TLS.
    package var whenGreetedByTLS: ((SocketAddress) -> Void)?
    /// Called for every connection that has ended, with the reason and the error text of its carrier (TLS).
    package var whenEnded: ((SocketAddress, EndReason, String?) -> Void)?
    /// Called when a client has reached a limit, with the fields that name it in the log.
    package var whenLimited: ((ClientLimit, [String: String]) -> Void)?
    /// Counts what large requests of plain HTTP cost, and holds them back while its memory is short.
    package var clients: ClientLedger?
    /// Whether TLS offers HTTP/2 at its ports. Pages are then served by it even where there is no gRPC.
    package var offersHTTP2 = false
    private var listeners: [Listener] = []
    private var connections: [ObjectIdentifier: HTTPConnection] = [:]
    private var whenDrained: (() -> Void)?
    private var nextReport = MonotonicTime(nanoseconds: 0)
    private var isEvictionPlanned = false

    /// Without an application for a protocol, connections that use that protocol are closed. `budget` may be
    /// shared by the servers of all loops.
    package init(
        loop: EventLoop, configuration: HTTPConfiguration, grpc: (any GRPCApplication)?,
        web: (any WebApplication)?, budget: ConnectionBudget
    ) {
        self.loop = loop
        self.configuration = configuration
        self.grpc = grpc
        self.web = web
        self.budget = budget
    }

    /// Accepts connections from a socket until `drain` or `close`. `carry` is called first for each
    /// connection and may attach a carrier (TLS).
    package func serve(
        _ socket: ListeningSocket, carry: ((Connection) -> Void)? = nil
    ) throws(NetError) {
        let listener = try Listener(loop: loop, socket: socket, budget: budget) {
            [unowned self] (descriptor: consuming Descriptor, peer) in
            adopt(descriptor, peer, carry)
        }
        listener.whenExhausted = { [unowned self] in reportShortage() }
        listeners.append(listener)
    }

    private func reportShortage() {
        guard loop.now >= nextReport else { return }
        nextReport = loop.now + Self.evictionInterval
        var who = ["open-connections": "\(budget.count)"]
        who["remote"] = budget.census.largestHolder
        whenLimited?(.connections, who)
    }

    /// A new connection may wait at another port or event loop, so each server looks for itself.
    private func planEviction() {
        guard !isEvictionPlanned, connections.count >= Self.leakedMin else { return }
        isEvictionPlanned = true
        loop.schedule(after: Self.evictionInterval) { [weak self] in
            guard let self else { return }
            isEvictionPlanned = false
            if budget.census.isShort(at: loop.now) { evictLeakedConnections() }
            planEviction()
        }
    }

    /// Frees descriptors if the address with the most connections leaks idle ones. No other connection is
    /// closed, because the leak would take its descriptor, and its client could not return.
    private func evictLeakedConnections() {
        let census = budget.census
        guard let holder = census.largestHolder else { return }
        let idle = connections.values.filter { $0.host == holder && $0.isIdle }
            .sorted { $0.lastRead < $1.lastRead }
        census.noteIdle(idle.count, of: holder, at: self, expiry: loop.now + Self.evictionInterval * 2)
        guard idle.count >= Self.leakedMin, census.isMostlyIdle(holder, at: loop.now) else { return }
        for connection in idle.prefix(Self.evictionsMax) { connection.evict() }
    }

    /// The number of open connections of this server.
    package var connectionCount: Int { connections.count }

    /// Accepts no more connections and lets the open ones finish: HTTP/2 clients get GOAWAY, HTTP/1.1 clients
    /// one last answer. The application must end calls that never end by themselves, such as watches.
    /// Connections that are still open after `grace` are closed. `done` is called once on the loop, when no
    /// connection is left.
    package func drain(grace: Duration, _ done: @escaping () -> Void) {
        invariant(
            whenDrained == nil,
            "The server was asked to drain a second time, and would report its end only once.")
        stopListening()
        whenDrained = done
        for connection in Array(connections.values) { connection.drain() }
        if connections.isEmpty { return finish() }
        loop.schedule(after: grace) { [weak self] in self?.close() }
    }

    /// Accepts no more connections and closes the open ones at once.
    package func close() {
        stopListening()
        for connection in Array(connections.values) { connection.close() }
    }

    private func stopListening() {
        for listener in listeners { listener.close() }
        listeners = []
    }

    private func adopt(
        _ descriptor: consuming Descriptor, _ peer: SocketAddress, _ carry: ((Connection) -> Void)?
    ) {
        let connection = Connection(loop: loop, descriptor: descriptor, peer: peer, budget: budget)
        let machine = HTTPConnection(server: self, connection: connection)
        connections[ObjectIdentifier(machine)] = machine
        budget.census.add(machine.host)
        planEviction()
        carry?(connection)
        do throws(NetError) {
            try connection.attach(machine)
        } catch {
            // epoll has no memory for another descriptor. The connection is closed and removed from the table
            // already.
        }
    }

    func forget(_ connection: HTTPConnection) {
        if connections.removeValue(forKey: ObjectIdentifier(connection)) != nil {
            budget.census.remove(connection.host)
        }
        if connections.isEmpty { finish() }
    }

    private func finish() {
        let done = whenDrained
        whenDrained = nil
        done?()
    }
}

/// Answers the gRPC calls at a port that has only pages.
final class NoMethods: GRPCApplication {
    /// Has the memory for the bodies of large requests.
    let clients: ClientLedger?

    init(_ clients: ClientLedger?) { self.clients = clients }

    func opened(_ call: GRPCCall) { call.finish(GRPCStatus(.unimplemented, "this port does not serve gRPC")) }
}
