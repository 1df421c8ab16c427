import HTTP
import Net
import Services
import Synchronization

/// Has the errand threads make long answers of the peer port, so that heartbeats do not wait for them.
/// Belongs to the peers thread.
final class PeerErrands {
    private let engine: any Engine
    private let loop: EventLoop
    private let timeout: Duration
    private let drawID: () -> UInt64
    private var waiting: [UInt64: () -> Void] = [:]

    init(engine: any Engine, loop: EventLoop, timeout: Duration, drawID: @escaping () -> UInt64) {
        self.engine = engine
        self.loop = loop
        self.timeout = timeout
        self.drawID = drawID
    }

    /// Answers with what `make` returns, or with 408 if the threads are too busy.
    func respond(_ responder: WebResponder, with make: @escaping @Sendable () -> WebResponse) {
        let id = drawID()
        let made = Mutex<WebResponse?>(nil)
        let errand = Errand {
            let response = make()
            made.withLock { $0 = response }
        }
        waiting[id] = {
            responder.respond(made.withLock { $0.take() } ?? .text(408, "etcdserver: request timed out"))
        }
        engine.work(id, .errand(errand), in: Lane(client: 0, part: 0))
        loop.schedule(after: timeout) { [weak self] in self?.ended(id) }
    }

    /// Has to be called with each answer of an errand thread.
    func ended(_ id: UInt64) { waiting.removeValue(forKey: id)?() }
}
