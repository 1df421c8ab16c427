import HTTP
import MVCC
import MemberCore
import Net
import Services

/// One event loop with its gRPC services and its listeners; everything here is on its thread.
final class LoopThread {
    let listeners: LoopListeners
    private let index: Int
    private let loop: EventLoop
    private let services: LoopServices
    private let link: EngineLink
    private let inbox: Mailbox<LoopInput>
    private let grace: Duration
    private let open: () -> Void
    private var batch: [LoopInput] = []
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
        index: Int, loop: EventLoop, services: LoopServices, link: EngineLink, inbox: Mailbox<LoopInput>,
        grace: Duration, listeners: LoopListeners,
        open: @escaping () -> Void
    ) {
        self.index = index
        self.loop = loop
        self.services = services
        self.link = link
        self.inbox = inbox
        self.grace = grace
        self.listeners = listeners
        self.open = open
    }

    /// Runs until the member stops and all calls have ended.
    func run() {
        services.clients?.loop = loop
        loop.onWake { [unowned self] in drainInbox() }
        loop.atEndOfPass { [unowned self] in endPass() }
        services.onMoreWork { [unowned self] in loop.doorbell.ring() }
        tick()
        loop.run()
    }

    private func tick() {
        services.tick(now: loop.now)
        link.beat(loop: index)
        var interval = Self.endingTickInterval
        switch phase {
        case .serving: interval = Self.tickInterval
        case .leaving(let deadline):
            guard listeners.isIdle || loop.now >= deadline else { break }
            services.drain()
            phase = .draining(deadline: deadline + (grace - Self.leavingTime))
        case .draining(let deadline):
            guard services.isDrained || loop.now >= deadline else { break }
            services.shutdown()
            phase = .closing(deadline: loop.now + Self.closingTime)
        case .closing(let deadline):
            if listeners.isIdle || loop.now >= deadline { return loop.stop() }
        }
        loop.schedule(after: interval) { [unowned self] in tick() }
    }

    private func endPass() {
        var hasMore = services.endOfPass()
        // An answer may lead to a new request, such as the next step of a Lock. It belongs to this pass, too.
        while case let readable = link.endOfPass(loop: index), !readable.isEmpty {
            services.readable(readable)
            hasMore = services.endOfPass() || hasMore
        }
        // Lagging watchers or long reads have more to read: the next pass begins at once.
        if hasMore { loop.doorbell.ring() }
    }

    private func drainInbox() {
        let applied = link.guests.applyLeft(for: index)
        inbox.drain(into: &batch)
        for input in batch { handle(input) }
        batch.removeAll(keepingCapacity: true)
        if let applied { handle(applied) }
        services.publishCountersIfDue()
    }

    private func handle(_ batch: AppliedBatch) {
        if !batch.replies.isEmpty { services.replies(batch.replies, applied: batch.applied) }
        if let revision = batch.visible { services.visible(revision) }
        if !batch.readable.isEmpty { services.readable(batch.readable) }
    }

    private func handle(_ input: LoopInput) {
        switch input {
        case .applied(let batch): handle(batch)
        case .answered(let answer): services.handle(answer)
        case .restored: break
        case .serve: open()
        case .drain:
            listeners.drain(grace: grace + Self.closingTime)
            phase = .leaving(deadline: loop.now + Self.leavingTime)
        }
    }
}
