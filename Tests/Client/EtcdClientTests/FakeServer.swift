import EtcdAPI
import EtcdClient
import HTTP
import Net
import SwiftProtobuf
import Synchronization

/// A server that answers as a test tells it, on a thread of its own; it ends with this object.
final class FakeServer: Sendable {
    /// What came.
    struct Question: Sendable {
        let method: String
        let bytes: [UInt8]
        let token: String?
        let namesVersion: Bool
        let requiresLeader: Bool

        func message<M: Message>(_ type: M.Type = M.self) throws -> M { try M(serializedBytes: bytes) }
    }

    /// What goes back: messages, and how the call ends; nil: it stays open.
    struct Reply {
        var messages: [[UInt8]] = []
        var end: GRPCStatus? = .ok
        var delay: Duration?

        static var silence: Reply { Reply(end: nil) }

        static func message(_ message: some Message) throws -> Reply {
            Reply(messages: [try message.serializedBytes()])
        }

        static func end(_ code: GRPCCode, _ text: String) -> Reply { Reply(end: GRPCStatus(code, text)) }
    }

    typealias Answer = @Sendable (Question) throws -> Reply

    let port: UInt16
    private let ending: Ending

    private final class Ending: Sendable { let isWanted = Atomic(false) }

    private init(_ port: UInt16, _ ending: Ending) {
        self.port = port
        self.ending = ending
    }

    deinit { ending.isWanted.store(true, ordering: .relaxed) }

    var endpoint: String { "127.0.0.1:\(port)" }

    static func start(_ answer: @escaping Answer) async throws -> FakeServer {
        let ending = Ending()
        let port = try await withCheckedThrowingContinuation {
            (started: CheckedContinuation<UInt16, any Error>) in
            do {
                _ = try Thread(name: "fake-server") {
                    do { try serve(answer, ending) { started.resume(returning: $0) } } catch {
                        started.resume(throwing: error)
                    }
                }
            } catch {
                started.resume(throwing: error)
            }
        }
        return FakeServer(port, ending)
    }

    private static func serve(_ answer: @escaping Answer, _ ending: Ending, _ tell: (UInt16) -> Void) throws {
        let loop = try EventLoop(doorbell: try Doorbell())
        let service = Service(answer, loop)
        let server = HTTPServer(
            loop: loop,
            configuration: HTTPConfiguration(
                routes: GRPCRoutes(Method.allCases.map(\.path)),
                metadataKeys: ["token", "client-api-version", "hasleader"]),
            grpc: service, web: nil, budget: ConnectionBudget(limit: 100))
        let socket = try ListeningSocket(.tcp(host: "127.0.0.1", port: 0))
        try server.serve(socket)
        tell(socket.port)
        while !ending.isWanted.load(ordering: .relaxed) {
            loop.schedule(after: .milliseconds(50)) {}
            loop.runPass()
        }
        server.close()
    }

    private final class Service: GRPCApplication, GRPCHandler {
        private let answer: Answer
        private let loop: EventLoop

        init(_ answer: @escaping Answer, _ loop: EventLoop) { (self.answer, self.loop) = (answer, loop) }

        func opened(_ call: GRPCCall) { call.handler = self }
        func cancelled(_ call: GRPCCall) {}

        func message(_ call: GRPCCall, _ bytes: borrowing RawSpan) {
            let question = Question(
                method: call.path, bytes: unsafe bytes.withUnsafeBytes { unsafe Array($0) },
                token: call.metadata("token").map { String(decoding: $0, as: UTF8.self) },
                namesVersion: call.metadata("client-api-version") != nil,
                requiresLeader: call.metadata("hasleader") != nil)
            do {
                let reply = try answer(question)
                if reply.end == .refusedStream { return call.refuse() }
                let respond = {
                    for message in reply.messages { call.send(message) }
                    if let end = reply.end { call.finish(end) }
                }
                if let delay = reply.delay { loop.schedule(after: delay, respond) } else { respond() }
            } catch {
                call.finish(GRPCStatus(.unknown, "\(error)"))
            }
        }
    }
}

extension Configuration {
    /// For calls that must succeed, however busy the machine is with other tests.
    static func patient(_ endpoints: String...) -> Configuration {
        var configuration = Configuration(endpoints: endpoints)
        configuration.timeout = .seconds(300)
        return configuration
    }
}
