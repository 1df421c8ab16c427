import Archive
import Testing

@testable import etcdctl

@Suite struct TypedInputTests {
    /// Central Europe in 2026.
    private func zone(_ time: Timestamp) -> Int {
        ("2026-03-29T01"..<"2026-10-25T01").contains(time.description) ? 7200 : 3600
    }

    private func read(_ text: String) throws -> Timestamp {
        try TypedTime.read(text, now: #require(Timestamp("2026-12-29T23:30:00Z")), zone: zone)
    }

    @Test(arguments: [
        ("10m", "12-29T23:20:00"), ("1d", "12-28T23:30:00"), ("1w1d12h ago", "12-21T11:30:00"),
        ("Yesterday", "12-28T23:30:00"), ("yesterday 9:05", "12-29T08:05:00"), ("00:10", "12-29T23:10:00"),
        ("2026-12-29 14:00", "12-29T13:00:00"), ("2026-07-01T14:00:09", "07-01T12:00:09"),
        ("2026-12-29", "12-28T23:00:00"), (" 2026-12-29 14:00 UTC\n", "12-29T14:00:00"),
        ("2026-12-29 14:00 -05:00", "12-29T19:00:00"), ("2026-12-29T14:00:00.5Z", "12-29T14:00:00.5"),
        ("2026-10-25 03:00", "10-25T02:00:00"), ("2026-10-25 01:59", "10-24T23:59:00"),
    ])
    func `a time is read as people type it, and so is its echo`(text: String, expected: String) throws {
        let time = try read(text)
        #expect(time == Timestamp("2026-\(expected)Z"))
        #expect(try time - read(TypedTime.localText(time, zone: zone)) < .seconds(1))
    }

    @Test(arguments: [
        "", "ago", "noon", "10", "1d2", "d", "25:00", "2026-02-30", "2026-12-29 14", "2026-12-29x",
    ])
    func `other texts are refused`(text: String) {
        #expect(throws: Exit.self) { try read(text) }
    }

    @Test(arguments: ["2026-03-29 02:30", "2026-10-25 02:30"])
    func `a local time at a change of the clocks needs its zone`(text: String) {
        let exit = #expect(throws: Exit.self) { try read(text) }
        #expect(exit?.text?.hasSuffix("add the zone, +01:00 or +02:00") == true)
    }

    @Test func `a revision may have the commas that the console prints`() throws {
        #expect(try TypedRevision.read(Array("1,003,669".utf8), previous: nil).number == 1_003_669)
        #expect(try TypedRevision.read(Array("0x10".utf8), previous: nil).number == 16)
        #expect(throws: FlagProblem.self) { try TypedRevision.read(Array("36,69".utf8), previous: nil) }
    }

    @Test func `the question of undo names deletions`() {
        #expect(undoQuestion(writes: 1, deletions: 0) == "Write 1 key?")
        #expect(undoQuestion(writes: 0, deletions: 24) == "Delete 24 keys?")
        #expect(undoQuestion(writes: 3, deletions: 1) == "Delete 1 key and write 3?")
    }
}
