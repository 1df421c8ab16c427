import Testing

@testable import Backend

@Suite struct ReadAheadTests {
    @Test func `who goes on page by page has ever more read ahead, who jumps nothing`() {
        var readAhead = ReadAhead()
        #expect(readAhead.turn(to: 1000) == nil)
        var asked: [Range<UInt>] = []
        for page: UInt in 1001...5000 {
            if let wanted = readAhead.turn(to: page) { asked.append(wanted) }
            #expect(asked.last.map { $0.upperBound > page } ?? false, "it comes before the walk does")
        }
        #expect(asked.prefix(3) == [1002..<1018, 1018..<1050, 1050..<1114])
        #expect(asked.last?.count == 512)
        #expect(zip(asked, asked.dropFirst()).allSatisfy { $0.upperBound == $1.lowerBound })
        // Pages that are out of order within what was asked for are no reason to ask again.
        for page: UInt in [4990, 4995, 4991, 4992] { #expect(readAhead.turn(to: page) == nil) }
        for page: UInt in [90_000, 7, 60_000, 59_999] { #expect(readAhead.turn(to: page) == nil) }
        #expect(readAhead.turn(to: 60_002) == 60_003..<60_019)
    }

    @Test func `only a walk that waits for the disk asks`() {
        var readAhead = ReadAhead()
        var now: Int64 = 1
        /// Comes to this many pages, each after this time, and answers how often the walk would have asked.
        func walk(_ pages: ClosedRange<UInt>, each time: Int64, isInMemory: Bool = false) -> Int {
            var count = 0
            for page in pages {
                now += time
                guard readAhead.turn(to: page) != nil else { continue }
                if readAhead.waitsForDisk(at: now, isInMemory: isInMemory) { count += 1 }
            }
            return count
        }
        #expect(walk(1000...2000, each: ReadAhead.pageNanoseconds / 2) == 0)
        // This part waits for its client.
        #expect(walk(2001...3000, each: 4 * ReadAhead.pageNanoseconds, isInMemory: true) == 0)
        #expect(walk(3001...5000, each: 4 * ReadAhead.pageNanoseconds) > 3)
        #expect(walk(5001...7000, each: 0) > 3, "the disk reads ahead of it, so it waits no more")
    }
}
