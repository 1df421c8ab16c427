import Testing
import YAML

@Suite struct YAMLEntryTests {
    private func read(_ lines: [String]) throws -> [[UInt8]] {
        let events = YAMLEvents((lines.joined(separator: "\n") + "\n").utf8)
        var scalars: [[UInt8]] = []
        while true {
            switch try events.next().kind {
            case .scalar(let scalar, _): scalars.append(try scalar.bytes())
            case .streamEnd: return scalars
            default: break
            }
        }
    }

    @Test func `any three of the awkward pieces come back as a key and as a value`() throws {
        let texts = [
            "", " ", "\n", "\t", "\r", "#", ":", "-", "'", "\"", "\\", "a", "\0", "...", "\u{85}", "\u{feff}",
        ]
        let pieces = texts.map { Array($0.utf8) } + [[0xff]]
        for bytes in pieces.flatMap({ a in pieces.flatMap { b in pieces.map { a + b + $0 } } }) {
            #expect(try read(YAMLEntry.lines(key: bytes, value: bytes)) == [bytes, bytes])
        }
    }

    @Test(arguments: [1023, 1024, 1025])
    func `a key comes back on both sides of the length that YAML allows before a colon`(size: Int) throws {
        let (key, value) = ([UInt8](repeating: 0x6b, count: size), Array("a\nb\n".utf8))
        #expect(try read(YAMLEntry.lines(key: key, value: value)) == [key, value])
    }
}
