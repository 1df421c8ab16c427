import Testing

@testable import HTTP

@Suite struct HTTP2LeakTests {
    @Test func `a client with too many open calls is sent to a new connection, and its calls go on`() throws {
        let client = ClientHarness(EchoApplication.configuration { $0.openCallsMax = 2 })
        let first = try #require(client.open("Stream"))
        _ = client.open("Stream")
        client.exchange()
        #expect(client.session.acceptsCalls && client.server.reported.isEmpty)
        client.ask("Unary", [1])
        client.exchange()
        #expect(!client.session.acceptsCalls && client.server.reported == [.openCalls])
        first.send([7])
        client.exchange()
        #expect(client.messages == [[7]] && client.statuses.map(\.code) == [.unavailable])
    }

    @Test func `a client at the announced limit of streams is reported once, and keeps its connection`() {
        let client = ClientHarness(EchoApplication.configuration { $0.concurrentStreamsMax = 1 })
        client.exchange()
        for _ in 0..<3 { client.ask("Unary", [1]) }
        client.exchange()
        #expect(client.statuses == [.ok, .ok, .ok])
        #expect(client.session.acceptsCalls && client.server.reported == [.concurrentStreams])
    }

    @Test func `a call that waits behind unread responses is refused after a minute, and has no effect`() {
        let harness = SessionHarness.connected(EchoApplication.configuration { $0.unsentBytesMax = 100 })
        harness.exchange(Frames.settings([(4, 0)]))
        for stream: UInt32 in [1, 3] {
            harness.exchange(
                Frames.headers(stream, Frames.request("/test.Echo/Unary"))
                    + Frames.data(stream, Frames.message([UInt8](repeating: 1, count: 200)), end: true))
        }
        harness.advance(.seconds(59))
        #expect(harness.reported.isEmpty)
        harness.advance(.seconds(2))
        harness.feed(Frames.reset(1))
        harness.advance(.seconds(1))
        #expect(harness.application.opened.last?.hasBacklog == true)
        harness.flush()
        #expect(harness.reader.frames(of: 3).map(\.number) == [HTTP2ErrorCode.refusedStream.rawValue])
        #expect(harness.reader.goAway != nil && harness.reported == [.unreadResponses])
    }
}
