import Terminal
import Testing
import Wire

@Suite struct QuotingTests {
    private func protoQuoted(_ bytes: [UInt8]) -> String {
        var text: [UInt8] = []
        appendProtoQuoted(bytes, to: &text)
        return String(decoding: text, as: UTF8.self)
    }

    @Test func `protobuf's text escapes every byte that is not printable ASCII`() {
        #expect(protoQuoted(Array("a\"b\\c\n\r\t".utf8)) == #""a\"b\\c\n\r\t""#)
        #expect(protoQuoted([0, 7, 0x1f, 0x7f, 0x80, 0xff]) == #""\000\007\037\177\200\377""#)
        for byte in UInt8.min...UInt8.max {
            let text = protoQuoted([byte])
            #expect(text.utf8.allSatisfy { (0x20..<0x7f).contains($0) } && text.hasPrefix("\""))
        }
    }

    @Test(
        arguments: [
            (0, "0 B"), (999, "999 B"), (1000, "1.0 kB"), (9949, "9.9 kB"), (9950, "10 kB"),
            (20_480, "20 kB"),
            (82_854_982, "83 MB"), (UInt64.max, "18 EB"),
        ] as [(UInt64, String)]) func `sizes have SI units`(bytes: UInt64, expected: String)
    {
        #expect(sizeText(bytes) == expected)
    }

    @Test func `hexadecimal digits come in pairs and numbers are padded`() {
        #expect(hexText([0, 0x0f, 0xff]) == "000fff")
        #expect(padded("7", 4) == "   7" && padded("12345", 4) == "12345")
    }
}
