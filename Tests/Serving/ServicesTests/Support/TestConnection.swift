import EtcdAPI
import FoundationEssentials
import Net
import Scheduling
import SwiftProtobuf

@testable import HTTP
@testable import Services

/// One more connection to a `TestMember`. Its client obeys flow control and, like Go's, sends a frame of each
/// stream in turn. Bytes move only when the test says so.
final class TestConnection: GRPCResponseHandler {
    private final class End: SessionHost {
        let peerDescription: String
        var now = MonotonicTime(nanoseconds: 1_000_000_000_000)
        var isPaused = false

        init(_ remote: String) { peerDescription = remote }

        func requestFlush() {}
        func pauseReading() { isPaused = true }
        func resumeReading() { isPaused = false }
        func wake(at time: MonotonicTime) {}
        func closeWhenFlushed() {}
        func close() {}
    }

    let server: HTTP2ServerSession
    private let client: HTTP2ClientSession
    private let end: End
    private var arriving: ArraySlice<UInt8> = []
    private var buffer = [UInt8](repeating: 0, count: 256 * 1024)
    /// Of the calls that have ended.
    private(set) var statuses: [GRPCStatus] = []
    /// While false, answers stay with the server.
    var readsAnswers = true

    init(to member: TestMember, from remote: String) {
        end = End(remote)
        server = HTTP2ServerSession(
            configuration: HTTPConfiguration(
                routes: GRPCRoutes(LoopServices.paths), metadataKeys: LoopServices.metadataKeys),
            application: member.services, host: end)
        client = HTTP2ClientSession(limits: HTTPLimits(), host: End(""))
        exchange()
    }

    var isPaused: Bool { end.isPaused }
    var answered: Int { statuses.count { $0 == .ok } }

    /// Moves the clock of the server's end.
    func advance(_ time: Duration) { end.now = end.now + time }

    @discardableResult
    func call(_ method: EtcdAPI.Method, _ request: some SwiftProtobuf.Message, times: Int = 1)
        -> [GRPCClientCall]
    {
        let (headers, bytes) = (GRPCRequestHeaders(path: method.path, authority: "x"), request.encoded)
        return (0..<times).map { _ in
            let call = GRPCClientCall(headers, self)
            call.send(bytes)
            call.halfClose()
            _ = client.begin(call)
            return call
        }
    }

    @discardableResult func put(bytes: Int, times: Int = 1) -> [GRPCClientCall] {
        let request = PutRequest.with { ($0.key, $0.value) = (data("k"), .init(count: bytes)) }
        return call(.put, request, times: times)
    }

    /// The client writes all that it may, the server reads once unless it is paused, and the client reads.
    func exchange(reading count: Int = 64 * 1024) {
        while case let bytes = output(of: client), !bytes.isEmpty { arriving += bytes }
        if !isPaused {
            let read = Array(arriving.prefix(count))
            arriving = arriving.dropFirst(count)
            unsafe read.withUnsafeBytes { unsafe server.receive($0) }
        }
        while readsAnswers, case let bytes = output(of: server), !bytes.isEmpty {
            unsafe bytes.withUnsafeBytes { unsafe client.receive($0) }
        }
    }

    private func output(of session: HTTP2Session) -> [UInt8] {
        let count = unsafe buffer.withUnsafeMutableBytes { unsafe session.produce(into: $0) }
        return Array(buffer[..<count])
    }

    func message(_ call: GRPCClientCall, _ bytes: borrowing RawSpan) {}
    func ended(_ call: GRPCClientCall, _ status: GRPCStatus) { statuses.append(status) }
}

extension TestMember {
    var scheduler: Scheduler { services.requests.scheduler }

    /// Runs passes with a read of each connection, and returns the most memory that was in use.
    @discardableResult
    func serve(_ connections: [TestConnection], passes: Int = 5000, until isDone: () -> Bool = { false })
        -> Int
    {
        var peak = 0
        for _ in 0..<passes where !isDone() {
            for connection in connections { connection.exchange() }
            peak = max(peak, scheduler.held.bytes)
            run()
        }
        return peak
    }
}
