import CPlatform

/// An attempt to connect. States: resolving ──▶ connecting (to one address, or to several at once) ──▶ over.
package final class ConnectAttempt {
    private let connector: Connector
    private var done: ((Result<Connection, NetError>) -> Void)?
    /// The addresses that have not been dialled yet.
    private var addresses: ArraySlice<SocketAddress> = []
    /// The oldest comes first.
    private var dials: [Dial] = []
    private var firstFailure: NetError?
    private var timer: Timer?
    private var nextDial: Timer?

    init(_ connector: Connector, _ done: @escaping (Result<Connection, NetError>) -> Void) {
        self.connector = connector
        self.done = done
    }

    /// Cancels the attempt, so that `done` is not called. Does nothing if the attempt is over.
    package func cancel() {
        done = nil
        stop()
    }

    func begin(_ name: Resolver.Name, _ timeout: Duration) {
        timer = connector.loop.schedule(after: timeout) { [self] in
            finish(.failure(.system(call: "dial tcp", errno: PlatformError.timedOut)))
        }
        if name.host.utf8.contains(UInt8(ascii: "/")) {
            do throws(NetError) { try dial(.unix, path: name.host) } catch { failLater(error) }
            return
        }
        connector.resolver.resolve(name) { [self] answer in
            guard done != nil else { return }
            switch answer {
            case .success(let found):
                addresses = Self.alternating(found).prefix(NetLimits.addressesMax)
                dialNext()
            case .failure(let error): failLater(error)
            }
        }
    }

    /// Lets the two families take turns, so that one that does not work delays the other only once.
    private static func alternating(_ addresses: [SocketAddress]) -> [SocketAddress] {
        let family = addresses.first?.address.family
        let first = addresses.filter { $0.address.family == family }
        let second = addresses.filter { $0.address.family != family }
        return zip(first, second).flatMap { [$0, $1] } + first.dropFirst(second.count)
            + second.dropFirst(first.count)
    }

    private func dialNext() {
        if let nextDial { connector.loop.cancel(nextDial) }
        nextDial = nil
        while let address = addresses.popFirst() {
            do throws(NetError) {
                try dial(address)
                if addresses.isEmpty { return }
                nextDial = connector.loop.schedule(after: NetLimits.nextAddressDelay) { [self] in dialNext() }
                return
            } catch {
                firstFailure = firstFailure ?? error
            }
        }
        guard dials.isEmpty else { return }
        failLater(firstFailure ?? .system(call: "dial tcp", errno: PlatformError.addressNotAvailable))
    }

    /// `path` is the path of the socket file, if the address is one.
    private func dial(_ address: SocketAddress, path: String? = nil) throws(NetError) {
        while !connector.budget.take() {
            guard let oldest = dials.first else {
                throw .system(call: "socket", errno: PlatformError.tooManyOpen)
            }
            abandon(oldest)
        }
        do throws(NetError) {
            var peer = address.address
            var local = connector.local?.address ?? platform_address()
            let number =
                if let path {
                    try checked("dial unix", unsafe platform_connect_unix(path))
                } else {
                    try checked("dial tcp", unsafe platform_connect_start(&peer, &local))
                }
            let dial = Dial(self, address, Descriptor(owning: number))
            dial.registration = try connector.loop.register(connection: dial, number)
            dials.append(dial)
        } catch {
            connector.budget.giveBack()
            throw error
        }
    }

    fileprivate func answered(_ dial: Dial) {
        guard let number = dial.descriptor?.number else { return }
        let result = platform_connect_result(number)
        guard result == 0 else {
            firstFailure = firstFailure ?? .system(call: "dial tcp", errno: -result)
            abandon(dial)
            return dialNext()
        }
        guard let descriptor = release(dial) else { return }
        finish(
            .success(
                Connection(
                    loop: connector.loop, descriptor: descriptor, peer: dial.peer, budget: connector.budget)))
    }

    /// Takes the socket out of the loop and of this attempt.
    private func release(_ dial: Dial) -> Descriptor? {
        dials.removeAll { $0 === dial }
        if let registration = dial.registration, let number = dial.descriptor?.number {
            connector.loop.deregister(registration, number)
        }
        return dial.descriptor.take()
    }

    private func abandon(_ dial: Dial) {
        _ = release(dial)
        connector.budget.giveBack()
    }

    /// Reports the failure through a timer, so that `done` is never called during `connect`.
    private func failLater(_ error: NetError) {
        stop()
        timer = connector.loop.schedule(after: .zero) { [self] in finish(.failure(error)) }
    }

    private func finish(_ result: Result<Connection, NetError>) {
        stop()
        let done = done
        self.done = nil
        if let done { done(result) } else if case .success(let connection) = result { connection.close() }
    }

    private func stop() {
        for dial in dials { abandon(dial) }
        for case let timer? in [timer, nextDial] { connector.loop.cancel(timer) }
        (timer, nextDial) = (nil, nil)
    }
}

/// A socket that is being connected to one address.
private final class Dial: ReadinessHandler {
    private let attempt: ConnectAttempt
    let peer: SocketAddress
    var descriptor: Descriptor?
    var registration: Registration?

    init(_ attempt: ConnectAttempt, _ peer: SocketAddress, _ descriptor: consuming Descriptor) {
        self.attempt = attempt
        self.peer = peer
        self.descriptor = consume descriptor
    }

    func ready(_ events: Readiness) {
        if events.contains(.writable) || events.contains(.hangup) { attempt.answered(self) }
    }
}
