import Testing

@testable import Services

@Suite struct `The visits of streams` {
    @Test(arguments: [(2047, 1), (2048, 2), (40_000, 9)])
    func `each stream is visited once in a period, which grows with their number`(count: Int, period: Int) {
        let streams = Dictionary(uniqueKeysWithValues: (0..<count).map { (UInt64($0), $0) })
        var (rota, visited) = (StreamRota(), [Int]())
        for tick in 1...period {
            rota.advance(streamCount: count)
            streams.forEachStream(by: rota, isWaiting: { $0 % 100 == 0 }) { visited.append($0) }
            #expect(visited.count <= tick * (count / period + 1))
        }
        #expect(visited.count == count && Set(visited).count == count)
    }
}
