import Testing

@testable import Gateway

@Suite struct `Frames of a WebSocket` {
    /// RFC 6455 section 5.7: "Hello", masked.
    private let hello: [UInt8] = [0x81, 0x85, 0x37, 0xfa, 0x21, 0x3d, 0x7f, 0x9f, 0x4d, 0x51, 0x58]

    @Test func `are read wherever they are split`() throws {
        for split in 0...hello.count {
            var reader = WebSocketFrames.Reader(messageBytesMax: 100)
            reader.append(Array(hello[..<split]))
            if split < hello.count { #expect(try reader.next() == nil) }
            reader.append(Array(hello[split...]))
            let message = try reader.next()
            #expect(message == WebSocketFrames.Message(opcode: .text, payload: Array("Hello".utf8)))
        }
    }

    @Test func `of one message are put together around a ping`() throws {
        var reader = WebSocketFrames.Reader(messageBytesMax: 100)
        reader.append([0x01, 0x81, 0, 0, 0, 0, 0x61, 0x89, 0x80, 0, 0, 0, 0, 0x80, 0x81, 0, 0, 0, 0, 0x62])
        #expect(try reader.next() == WebSocketFrames.Message(opcode: .ping, payload: []))
        #expect(try reader.next() == WebSocketFrames.Message(opcode: .text, payload: Array("ab".utf8)))
    }

    @Test(arguments: [
        ([0x81, 0x05], WebSocketFrames.Ending.protocolError),  // not masked
        ([0xc1, 0x80], .protocolError),  // a bit of no extension
        ([0x80, 0x80, 0, 0, 0, 0], .protocolError),  // goes on with nothing
        ([0x81, 0xfe, 0xff, 0xff, 0, 0, 0, 0], .tooBig),
    ])
    func `end the connection where they break the rules`(bytes: [UInt8], ending: WebSocketFrames.Ending) {
        var reader = WebSocketFrames.Reader(messageBytesMax: 100)
        reader.append(bytes)
        #expect(throws: ending) { _ = try reader.next() }
    }

    @Test func `are written with the shortest length`() {
        for (count, head) in [
            (125, [0x81, 125]), (126, [0x81, 126, 0, 126]), (65_536, [0x81, 127, 0, 0, 0, 0, 0, 1, 0, 0]),
        ] {
            var output: [UInt8] = []
            WebSocketFrames.append(.text, [UInt8](repeating: 7, count: count), to: &output)
            #expect(Array(output.prefix(head.count)) == head.map { UInt8($0) })
            #expect(output.count == head.count + count)
        }
    }
}
