import HTTP
import Net
import RunningMember
import Services

/// One event loop with its gRPC services and its listeners; everything here is on its thread.
final class LoopThread {
    let listeners: LoopListeners
    private let loop: EventLoop
    private let driver: LoopDriver
    private let grace: Duration
    private let open: () -> Void
    private var phase = Phase.serving

    private enum Phase {
        case serving
        /// Clients were told to go elsewhere. Calls that they had sent by then are served until the deadline.
        case leaving(deadline: MonotonicTime)
        /// New calls are refused, and those in flight may finish until the deadline.
        case draining(deadline: MonotonicTime)
        /// All calls are ended, and their last bytes are sent.
        case closing(deadline: MonotonicTime)
    }

    /// How often `LoopServices.tick` runs.
    private static let tickInterval = MemberSettings.expiryInterval
    /// The same while the member stops and waits for this loop.
    private static let endingTickInterval: Duration = .milliseconds(20)
    /// How long calls may still arrive that were sent before their client has seen the GOAWAY. etcd's client
    /// does not repeat a write that was refused.
    private static let leavingTime: Duration = .milliseconds(100)
    /// How long the last bytes of ended streams may take.
    private static let closingTime: Duration = .seconds(1)

    /// `open` makes the client listeners when the member begins to serve; `grace` bounds how long requests
    /// in flight may take to finish when it stops.
    init(
        loop: EventLoop, driver: LoopDriver, grace: Duration, listeners: LoopListeners,
        open: @escaping () -> Void
    ) {
        self.loop = loop
        self.driver = driver
        self.grace = grace
        self.listeners = listeners
        self.open = open
    }

    /// Runs until the member stops and all calls have ended.
    func run() {
        driver.services.clients?.loop = loop
        loop.onWake { [unowned self] in driver.takeMail(other: handle) }
        loop.atEndOfPass { [unowned self] in
            driver.endPass()
            goOnStopping()
        }
        tick()
        loop.run()
    }

    private func tick() {
        driver.tick(at: loop.now)
        let interval = if case .serving = phase { Self.tickInterval } else { Self.endingTickInterval }
        loop.schedule(after: interval) { [unowned self] in tick() }
    }

    /// Enters the next phase of a stop if the present one is over. Each gets at least one pass.
    private func goOnStopping() {
        switch phase {
        case .serving: return
        case .leaving(let deadline):
            guard listeners.isIdle || loop.now >= deadline else { return }
            driver.services.drain()
            phase = .draining(deadline: deadline + (grace - Self.leavingTime))
        case .draining(let deadline):
            guard driver.services.isDrained || loop.now >= deadline else { return }
            driver.services.shutdown()
            phase = .closing(deadline: loop.now + Self.closingTime)
        case .closing(let deadline):
            if listeners.isIdle || loop.now >= deadline { loop.stop() }
            return
        }
        loop.schedule(after: .zero) {}
    }

    private func handle(_ input: LoopInput) {
        switch input {
        case .applied, .answered, .restored: break
        case .serve: open()
        case .drain:
            listeners.drain(grace: grace + Self.closingTime)
            phase = .leaving(deadline: loop.now + Self.leavingTime)
        }
    }
}
