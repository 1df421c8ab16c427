import Testing
import Wire

struct VarintTests {
    @Test func `a varint of any size is read back, and one that is cut is refused`() throws {
        #expect(Array(VarintBytes(300)) == [0xac, 0x02])
        for value in (0..<64).flatMap({ [UInt64(1) << $0, UInt64(1) << $0 - 1] }) + [.max] {
            let bytes = [0xff] + VarintBytes(value)
            var position = 1
            let read = try WireCursor.varint(in: bytes.span.bytes, at: &position)
            #expect(read == value && position == bytes.count && position == 1 + varintSize(value))
            let cut = Array(bytes.dropLast())
            position = 1
            #expect(throws: WireError.truncated(offset: 1)) {
                try WireCursor.varint(in: cut.span.bytes, at: &position)
            }
        }
    }
}
