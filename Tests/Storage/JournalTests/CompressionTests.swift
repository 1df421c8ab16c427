import Journal
import TestSupport
import Testing

@Suite struct `Compression of blocks` {
    private func forecasts(_ block: (Int) -> [UInt8]) -> [Bool] {
        var forecast = CompressionForecast()
        return (0..<70).map { forecast.mayShrink(block($0)) }
    }

    @Test func `encrypted values are not tried, and text between them is`() {
        var random = Seeded(seed: 1)
        let blocks = [random.bytes(32 << 10), random.bytes(32 << 10, in: 32...126)]
        #expect(forecasts { blocks[$0 % 2] } == (0..<70).map { $0 % 2 == 1 })
    }

    @Test func `encrypted values that begin to repeat are found by the next trial`() {
        var random = Seeded(seed: 2)
        let unique = random.bytes(32 << 10)
        let repeated = unique.indices.map { unique[$0 % 4001] }
        #expect(forecasts { $0 == 0 ? unique : repeated } == (0..<70).map { $0 >= 64 })
    }

    @Test func `only a whole stream of the promised size is expanded`() {
        let raw = [UInt8](repeating: 7, count: 1000)
        var stream: [UInt8] = []
        #expect(!Zlib.compress([7], into: &stream) && stream.isEmpty)
        #expect(Zlib.compress(raw[...], into: &stream))
        #expect(Zlib.expand(stream[...], to: 1000) == raw)
        for size in [0, 999, 1001, 1 << 40] { #expect(Zlib.expand(stream[...], to: size) == nil) }
        for other in [stream.dropLast(), stream + [0]] as [[UInt8]] {
            #expect(Zlib.expand(other[...], to: 1000) == nil)
        }
    }
}
