import EtcdAPI
import FoundationEssentials
import SwiftProtobuf
import Testing

@testable import Gateway

@Suite struct PiecewiseWriterTests {
    @Test(arguments: [1, 2, 7, 100, 100_000])
    func `pieces give the text of the whole message, and only a piece is held`(size: Int) throws {
        let range = ResponseOp.with {
            $0.responseRange.kvs = (0..<50).map { number in
                .with { ($0.key, $0.version) = (Data("k\(number)".utf8), 300) }
            }
            $0.responseRange.count = 50
            $0.responseRange.kvs[7].value = Data((0..<size + 500).map { UInt8(truncatingIfNeeded: $0) })
        }
        let answer = TxnResponse.with {
            ($0.header.revision, $0.succeeded) = (7, true)
            $0.responses = [
                range, .with { $0.responsePut = .init() }, .with { $0.responseTxn.responses = [range] },
            ]
        }
        let message: [UInt8] = try answer.serializedBytes()
        let type = try #require(Schema.messages.first { $0.name.hasSuffix("TxnResponse") })
        var writer = PiecewiseWriter(type, size: message.count, isLine: true)
        var (rest, text) = (message[...], [UInt8]())
        while !writer.isFinished {
            let before = text.count
            let hasWritten = writer.write(into: &text, limit: before + 10)
            #expect(text.count < before + (size > 100 ? 70_000 : 1000))
            if hasWritten { continue }
            try #require(!rest.isEmpty && writer.heldBytes < 10)
            writer.add(Array(rest.prefix(size)))
            rest = rest.dropFirst(size)
        }
        #expect(try text == ResponseWriter.line(message, as: type))
    }
}
