import CPlatform
import Invariants
import Synchronization

/// The address of a listening socket.
package enum ListenAddress: Hashable, Sendable {
    /// A host name, an IP address, or "" for all addresses. With port 0 the kernel chooses one.
    case tcp(host: String, port: UInt16)
    /// The path of a socket file. It is created when the socket begins to listen, and removed when it is
    /// closed.
    case unix(path: String)
}

/// A bound, listening socket; several event loops may accept from it.
package final class ListeningSocket: Sendable {
    /// The number of the descriptor. It is valid until `close`.
    let number: Int32
    private let descriptor: Mutex<Descriptor?>
    /// The port, which the kernel has chosen if 0 was asked for; 0 for a unix socket.
    package let port: UInt16
    /// The file of a unix socket. It is removed when the socket is closed, as Go does.
    private let path: String?

    /// Resolves the address, binds the socket and listens. As in Go, a wildcard address stands for IPv4 and
    /// IPv6, the first IPv4 address is used if a name has several addresses, and SO_REUSEADDR is always set.
    package init(_ address: ListenAddress, reusePort: Bool = false, backlog: Int32 = 4096) throws(NetError) {
        var failure = unsafe platform_listen_failure()
        let result: Int32
        switch address {
        case .tcp(let host, let port):
            result = unsafe platform_listen_tcp(
                host.isEmpty ? nil : host, port, reusePort ? 1 : 0, backlog, &failure)
        case .unix(let path):
            result = unsafe platform_listen_unix(path, backlog, &failure)
        }
        guard result >= 0 else { throw unsafe Self.error(result, failure, address) }
        number = result
        descriptor = Mutex(Descriptor(owning: result))
        port = SocketAddress(localOf: result)?.address.port ?? 0
        if case .unix(let path) = address { self.path = path } else { path = nil }
    }

    deinit { close() }

    /// The path, or the address and the port that it is bound to.
    package var boundAddress: String { path ?? SocketAddress(localOf: number)?.description ?? "" }

    /// Frees the address now, whoever still refers to the socket. No loop may accept from it any more. A
    /// second call does nothing, because the file may be that of another process by then.
    package func close() {
        descriptor.withLock { descriptor in
            if descriptor == nil { return }
            if let path { unsafe platform_remove_file(path) }
            descriptor = nil
        }
    }

    private static func error(
        _ result: Int32, _ failure: platform_listen_failure, _ address: ListenAddress
    ) -> NetError {
        if case .tcp(let host, _) = address, unsafe failure.resolution != 0 {
            return .resolution(host: host, code: unsafe failure.resolution)
        }
        return .system(call: unsafe String(cString: failure.call), errno: -result)
    }
}

/// Limits the number of open connections of all event loops.
package final class ConnectionBudget: Sendable {
    private final class Counter: Sendable {
        let open = Atomic<Int>(0)
        let census = ConnectionCensus()
    }

    /// The number of open connections of all event loops, also of those under an `extended` budget.
    private let counter: Counter
    private let limit: Int

    /// Allows at most `limit` connections at a time. Further ones wait in the kernel's backlog.
    package init(limit: Int) {
        invariant(limit > 0, "The limit of connections is \(limit), so no client could connect.")
        (counter, self.limit) = (Counter(), limit)
    }

    private init(_ counter: Counter, limit: Int) { (self.counter, self.limit) = (counter, limit) }

    package var census: ConnectionCensus { counter.census }

    /// The same budget for a port of plain HTTP, which has both probes and clients.
    package var forPages: ConnectionBudget { extended(by: NetLimits.probeDescriptors / 2) }
    /// The same budget for health probes and scrapes, which still get in when clients have used it up.
    package var forProbes: ConnectionBudget { extended(by: NetLimits.probeDescriptors) }
    /// The same budget for connections with members, which neither clients nor probes can crowd out.
    package var forPeers: ConnectionBudget { forProbes.extended(by: NetLimits.peerDescriptors) }

    private func extended(by count: Int) -> ConnectionBudget {
        ConnectionBudget(counter, limit: limit + count)
    }

    /// A limit made of the number of descriptors that the process may open, without those reserved for files.
    /// Returns nil if none are left.
    package static func ofDescriptorLimit() -> ConnectionBudget? {
        let limit = platform_descriptor_limit() - Int64(NetLimits.reservedDescriptors)
        return limit > 0 ? ConnectionBudget(limit: Int(clamping: limit)) : nil
    }

    /// The number of open connections.
    package var count: Int { counter.open.load(ordering: .relaxed) }

    func take() -> Bool {
        if counter.open.add(1, ordering: .relaxed).newValue <= limit { return true }
        giveBack()
        return false
    }

    func giveBack() {
        let left = counter.open.subtract(1, ordering: .relaxed).newValue
        invariant(
            left >= 0,
            "More connections were given back than were taken, so the limit of connections is wrong.")
    }
}
