import DequeModule
import HTTP
import Net

/// Cancels calls to the member no faster than it accepts.
///
/// A member closes a connection that resets more than 2000 new streams at once, or 500 a second; earlier
/// releases count old streams too. All clients share the proxy's connection, so one that gives up many calls
/// would end the calls of all others. A call that has to wait takes no more messages.
final class Cancellations {
    private static let burst = 1500
    private static let interval: Duration = .milliseconds(100)
    private static let perInterval = 40
    /// Beyond this the oldest calls of a queue are cancelled anyway, or they would use up the open streams.
    private static let waitingMax = 10_000

    private let loop: EventLoop
    private var left = burst
    private var isTicking = false
    /// Requests go first: the member still works for them, or gives them a lock.
    private var requests: Deque<GRPCClientCall> = []
    private var streams: Deque<GRPCClientCall> = []

    init(_ loop: EventLoop) { self.loop = loop }

    func cancel(request call: GRPCClientCall) {
        if !cancelNow(call) { requests.append(call) }
    }

    func cancel(stream call: GRPCClientCall) {
        if !cancelNow(call) { streams.append(call) }
    }

    /// Returns false if the call has to wait.
    private func cancelNow(_ call: GRPCClientCall) -> Bool {
        if call.wasSent, call.isOpen {
            guard left > 0 else {
                call.pauseInput()
                return false
            }
            left -= 1
            tickLater()
        }
        call.cancel()
        return true
    }

    private func tickLater() {
        if isTicking { return }
        isTicking = true
        loop.schedule(after: Self.interval) { [self] in
            isTicking = false
            left = min(Self.burst, left + Self.perInterval)
            // Most requests are answered while they wait.
            requests.removeAll { !$0.isOpen }
            while left > 0, let call = requests.popFirst() ?? streams.popFirst() { _ = cancelNow(call) }
            while requests.count > Self.waitingMax { requests.removeFirst().cancel() }
            while streams.count > Self.waitingMax { streams.removeFirst().cancel() }
            if streams.isEmpty { streams = [] }
            if left < Self.burst { tickLater() }
        }
    }
}
