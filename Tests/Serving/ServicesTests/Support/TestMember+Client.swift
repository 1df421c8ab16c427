import EtcdAPI
import SwiftProtobuf
import TestSupport

@testable import HTTP
@testable import Services

/// What a test does as the client of the member.
extension TestMember {
    /// Begins a call.
    func open(_ path: String, _ metadata: [(String, String)] = []) -> UInt32 {
        defer { nextStream += 2 }
        feed(WireClient.headers(nextStream, path: path, metadata))
        return nextStream
    }

    func open(_ method: EtcdAPI.Method, _ metadata: [(String, String)] = []) -> UInt32 {
        open(method.path, metadata)
    }

    func send(_ stream: UInt32, _ message: some SwiftProtobuf.Message, end: Bool = false) throws {
        send(stream, bytes: try message.serializedBytes(), end: end)
    }

    func send(_ stream: UInt32, bytes: [UInt8], end: Bool = false) {
        // In pieces below the server's window, which it opens again as it reads.
        var rest = WireClient.message(stream, bytes, end: end)[...]
        while !rest.isEmpty {
            feed(Array(rest.prefix(256 * 1024)))
            rest = rest.dropFirst(256 * 1024)
            run()
        }
    }

    /// A unary call that arrives, without a pass after it.
    func post(_ method: EtcdAPI.Method, _ message: some SwiftProtobuf.Message) throws -> UInt32 {
        let stream = open(method)
        feed(WireClient.message(stream, try message.serializedBytes(), end: true))
        return stream
    }

    /// Ends one pass of the event loop, in which the engine does nothing.
    func pass() {
        services.endOfPass()
        _ = flush()
    }

    func halfClose(_ stream: UInt32) {
        feed(WireClient.halfClose(stream))
        run()
    }

    func reset(_ stream: UInt32) {
        feed(WireClient.reset(stream))
        run()
    }

    func allow(_ stream: UInt32, _ bytes: UInt32) {
        feed(WireClient.windowUpdate(stream, bytes))
        run()
    }

    struct Failure: Error, Equatable {
        var code: Int
        var text: String
    }

    /// A unary call from begin to end; throws the `Failure` it is answered with.
    @discardableResult func call<Response: SwiftProtobuf.Message>(
        _ method: EtcdAPI.Method, _ request: some SwiftProtobuf.Message,
        as response: Response.Type = Response.self, token: String? = nil
    ) throws -> Response {
        let stream = open(method, token.map { [("token", $0)] } ?? [])
        try send(stream, request, end: true)
        try check(stream)
        return try Response(serializedBytes: client.messages(stream).first ?? [])
    }

    /// How a call ended; nil while it is open.
    func status(_ stream: UInt32) -> Failure? {
        guard let state = client.streams[stream], state.hasEnded else { return nil }
        return Failure(
            code: state.trailers["grpc-status"].flatMap { Int($0) } ?? -1,
            text: state.trailers["grpc-message"] ?? "")
    }

    func check(_ stream: UInt32) throws {
        guard let status = status(stream) else { throw Failure(code: -2, text: "still open") }
        if status.code != 0 { throw status }
    }

    /// The responses of a stream so far.
    func responses<Response: SwiftProtobuf.Message>(
        _ stream: UInt32, _: Response.Type = Response.self
    ) throws -> [Response] {
        try client.messages(stream).map { try Response(serializedBytes: $0) }
    }
}
