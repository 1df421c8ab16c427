/// Opens TCP connections and connections to unix sockets for one event loop, without blocking it.
///
/// If a name has several addresses, the next one is dialled when the last has failed or stays silent for a
/// moment, and the first connection wins (RFC 8305). The timeout is for all of them together.
package final class Connector {
    let loop: EventLoop
    let budget: ConnectionBudget
    let resolver: Resolver
    let local: SocketAddress?

    /// `budget` limits these connections together with all others that use it. They are made from the address
    /// `local` if it has the family of the address that they go to.
    package init(loop: EventLoop, budget: ConnectionBudget, from local: SocketAddress? = nil) {
        self.loop = loop
        self.budget = budget
        self.local = local
        resolver = Resolver(loop: loop)
    }

    /// Calls `done` exactly once on the loop, but not during this call: with a connection that waits for its
    /// machine (`Connection.attach`), or with the reason why there is none. If the attempt is cancelled
    /// before, `done` is not called.
    ///
    /// If `host` contains a slash, it is the path of a socket file, which has no port.
    package func connect(
        host: String, port: UInt16, timeout: Duration,
        _ done: @escaping (Result<Connection, NetError>) -> Void
    ) -> ConnectAttempt {
        let attempt = ConnectAttempt(self, done)
        attempt.begin(Resolver.Name(host: host, port: port), timeout)
        return attempt
    }
}
