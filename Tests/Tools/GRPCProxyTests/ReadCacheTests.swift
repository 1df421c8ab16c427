import Net
import Testing

@testable import GRPCProxy

struct ReadCacheTests {
    private let question = ReadCache.Question(caller: .proxy, request: [1])
    private let start = MonotonicTime(nanoseconds: 0)

    @Test func `an answer is given again for a second, and while nothing newer is known`() {
        var cache = ReadCache()
        cache.keep([7], to: question, revision: 5, at: start)
        #expect(cache.answer(to: question, newest: 5, at: start + .milliseconds(999)) == [7])
        #expect(cache.answer(to: question, newest: 6, at: start) == nil)
        #expect(cache.answer(to: question, newest: 5, at: start + .seconds(1)) == nil)
        #expect(cache.answer(to: .init(caller: .proxy, request: [2]), newest: 5, at: start) == nil)
    }

    @Test func `it holds no more than it may`() {
        var cache = ReadCache()
        for number in 0..<ReadCache.countMax * 2 {
            let request = [UInt8(number & 255), UInt8(number >> 8)]
            cache.keep([], to: .init(caller: .proxy, request: request), revision: 1, at: start)
            #expect(cache.count <= ReadCache.countMax)
        }
        let large = [UInt8](repeating: 0, count: ReadCache.bytesMax / 16)
        for number in 0..<40 {
            cache.keep(large, to: .init(caller: .proxy, request: [UInt8(number)]), revision: 1, at: start)
        }
        #expect(cache.count <= 16)
        for number in 0..<20 {
            cache.keep(
                [], to: .init(caller: .proxy, request: large + [UInt8(number)]), revision: 1, at: start)
        }
        #expect(cache.count <= 16)
    }
}
