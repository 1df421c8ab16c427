import CPlatform

/// Accepts connections from a listening socket on one event loop.
///
/// The socket is registered level-triggered and exclusively, and each pass accepts one connection. So the
/// loops that share a socket share its connections according to the time they have, and idle ones take turns.
/// When there are no descriptors, no memory in the kernel or no connections left in the budget, the listener
/// pauses for 100 ms. Clients then wait in the backlog, and the loop does not spin.
package final class Listener: ReadinessHandler {
    private let loop: EventLoop
    private let socket: ListeningSocket
    private let budget: ConnectionBudget
    private let accepted: (consuming Descriptor, SocketAddress) -> Void
    private var registration: Registration?
    private var pause: Timer?
    /// Called before each pause.
    package var whenExhausted: (() -> Void)?

    /// Starts to accept. `accepted` gets the descriptor and one unit of the budget, and passes both to a
    /// `Connection`.
    package init(
        loop: EventLoop, socket: ListeningSocket, budget: ConnectionBudget,
        accepted: @escaping (consuming Descriptor, SocketAddress) -> Void
    ) throws(NetError) {
        self.loop = loop
        self.socket = socket
        self.budget = budget
        self.accepted = accepted
        registration = try loop.register(listener: self, socket.number)
    }

    /// Stops to accept. The socket stays open for the other loops.
    package func close() {
        if let pause { loop.cancel(pause) }
        pause = nil
        if let registration { loop.deregister(registration, socket.number) }
        registration = nil
    }

    func ready(_ events: Readiness) {
        guard budget.take() else { return rest() }
        var peer = platform_address()
        let result = unsafe platform_accept(socket.number, &peer)
        if result >= 0 {
            accepted(Descriptor(owning: result), SocketAddress(peer))
            return queueAgain()
        }
        budget.giveBack()
        switch -result {
        case PlatformError.tooManyOpen, PlatformError.tooManyOpenInSystem, PlatformError.noMemory,
            PlatformError.noBufferSpace:
            rest()
        default: break  // another loop has accepted it, or the client has closed it already
        }
    }

    /// Linux wakes the idle loop that has registered first. That one would get all the few connections that
    /// come to a quiet member, and have all their work later.
    private func queueAgain() {
        guard let registration = registration.take() else { return }
        loop.deregister(registration, socket.number)
        resume()
    }

    private func rest() {
        guard let registration else { return }
        loop.deregister(registration, socket.number)
        self.registration = nil
        budget.census.noteShortage(at: loop.now)
        whenExhausted?()
        pause = loop.schedule(after: NetLimits.acceptPause) { [unowned self] in resume() }
    }

    private func resume() {
        pause = nil
        do throws(NetError) {
            registration = try loop.register(listener: self, socket.number)
        } catch {
            // epoll has no memory for one entry. The listener tries again later, when there may be more.
            pause = loop.schedule(after: NetLimits.acceptPause) { [unowned self] in resume() }
        }
    }
}
