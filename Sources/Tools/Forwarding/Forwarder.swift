import DaemonConfiguration
import Glibc
import Logging
import Net
import Notation
import Telemetry

/// Runs `etcd gateway start`, which offers one address for a whole cluster.
final class Forwarder {
    /// The time limit for connecting to a member.
    private static let dialTimeout: Duration = .seconds(5)
    /// The kernel accepts connections for a frozen member, so only its silence shows that it has failed.
    private static let handshakeTimeout: Duration = .seconds(1)

    private let options: ForwardingOptions
    private let logger: Logger
    private let loop: EventLoop
    private let connector: Connector
    private let budget: ConnectionBudget
    private let pipe: Shortcut.Pipe
    private var targets: ForwardingTargets
    private var dials: [ObjectIdentifier: ConnectAttempt] = [:]

    init(_ options: ForwardingOptions, _ logger: Logger) throws {
        guard let budget = ConnectionBudget.ofDescriptorLimit() else {
            throw ForwardingFailure(
                "file descriptor limit is too low: raise LimitNOFILE or ulimit -n above 150")
        }
        self.options = options
        self.logger = logger
        self.budget = budget
        loop = try EventLoop(doorbell: try Doorbell())
        pipe = try Shortcut.Pipe()
        signal(SIGPIPE, SIG_IGN)
        connector = Connector(loop: loop, budget: budget)
        targets = ForwardingTargets(try Self.find(options))
    }

    /// Forwards connections until the process ends.
    func run() throws {
        guard let address = Self.target(options.address) else {
            throw ForwardingFailure("--listen-addr must be host:port, not \(options.address)")
        }
        let socket = try ListeningSocket(.tcp(host: address.host, port: address.port))
        let listener = try Listener(loop: loop, socket: socket, budget: budget) {
            [unowned self] descriptor, peer in
            accepted(Connection(loop: loop, descriptor: descriptor, peer: peer, budget: budget))
        }
        listener.whenExhausted = { [loop, log = LimitLog(logger)] in
            log.write(
                limit: "connections",
                "no file descriptor is left, so new connections wait. Raise LimitNOFILE or ulimit -n",
                who: [:],
                at: loop.now.nanoseconds)
        }
        logger.info("ready to proxy client requests", metadata: ["address": "\(options.address)"])
        // The value is copied at once; nothing here changes the environment.
        _ = ServiceNotifier.ready(socket: unsafe getenv("NOTIFY_SOCKET").map { unsafe String(cString: $0) })
        loop.run()
        listener.close()
    }

    private static func find(_ options: ForwardingOptions) throws(ForwardingFailure) -> [ForwardingTargets
        .Target]
    {
        if options.domain.isEmpty {
            var targets: [ForwardingTargets.Target] = []
            for endpoint in options.endpoints {
                guard let target = target(endpoint) else {
                    throw ForwardingFailure("--endpoints: \(endpoint) is not host:port")
                }
                targets.append(target)
            }
            if targets.isEmpty { throw ForwardingFailure("--endpoints names no member") }
            return targets
        }
        let suffix = options.serviceName.isEmpty ? "" : "-\(options.serviceName)"
        let services = ["etcd-client-ssl"] + (options.isInsecure ? ["etcd-client"] : [])
        let names = services.map { "_\($0)\(suffix)._tcp.\(options.domain)" }
        let records = names.flatMap { ServiceRecord.find($0) ?? [] }
        if records.isEmpty {
            throw ForwardingFailure(
                "--discovery-srv: there are no SRV records of \(names.joined(separator: " or "))")
        }
        return records.map { .init(host: $0.target, port: $0.port, priority: $0.priority) }
    }

    /// Parses `host:port`, or a URL of which only host and port count.
    private static func target(_ text: String) -> ForwardingTargets.Target? {
        let rest = text.firstRange(of: "://").map { text[$0.upperBound...] } ?? text[...]
        return ServerURL.address(rest.prefix { $0 != "/" }).map { .init(host: $0.host, port: $0.port) }
    }

    private func accepted(_ client: Connection) {
        connect(client, targets.order(at: loop.now)[...])
    }

    /// Connects the client to the first member that accepts the connection.
    private func connect(_ client: Connection, _ rest: ArraySlice<ForwardingTargets.Target>) {
        guard let target = rest.first else {
            logger.warning("no member answers", metadata: ["client": "\(client.peer)"])
            return client.close()
        }
        let key = ObjectIdentifier(client)
        dials[key] = connector.connect(host: target.host, port: target.port, timeout: Self.dialTimeout) {
            [unowned self] result in
            dials[key] = nil
            switch result {
            case .success(let member):
                targets.dialled(target, restsUntil: nil)
                let stream = ForwardedStream.join(client, member, through: pipe)
                loop.schedule(after: Self.handshakeTimeout) { [unowned self] in
                    guard stream.awaitsHandshake, targets.hasAlternative(to: target, at: loop.now) else {
                        return
                    }
                    failed(target, "no response to the client's handshake")
                    // The client connects again. Its bytes may hold a write, so no other member gets them.
                    client.close()
                    member.close()
                }
            case .failure(let error):
                failed(target, "\(error)")
                connect(client, rest.dropFirst())
            }
        }
    }

    private func failed(_ target: ForwardingTargets.Target, _ reason: String) {
        targets.dialled(target, restsUntil: loop.now + options.retryDelay)
        logger.warning(
            "a member does not answer",
            metadata: ["endpoint": "\(target.host):\(target.port)", "error": "\(reason)"])
    }
}
