import Testing

@testable import Undo

@Suite struct RevisionSetTests {
    @Test func `ranges are sorted and joined, and read back from their text`() throws {
        let set = try #require(RevisionSet(parsing: "9+3-5+4-6+7+3,669"))
        #expect(set.description == "3-7+9+3669")
        #expect(RevisionSet(parsing: set.description) == set)
    }

    @Test func `every set of small revisions holds exactly these`() {
        for bits in 0..<256 {
            let chosen = (1...8 as ClosedRange<Int64>).filter { bits >> ($0 - 1) & 1 == 1 }
            let set = RevisionSet(chosen.map { $0...$0 })
            #expect((0...9).filter(set.contains) == chosen)
        }
    }

    @Test(arguments: ["", "0", "5-3", "5-", "-5", "1--2", "5+", "58,60", "1234,567", ",123", "x"])
    func `what names no revisions is refused`(text: String) {
        #expect(RevisionSet(parsing: text) == nil)
    }
}
