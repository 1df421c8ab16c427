import Archive
import Testing

struct TimestampTests {
    @Test(arguments: [
        ("2026-11-22T09:05:54Z", 1_795_338_354_000_000), ("2026-11-22 09:05:54.5z", 1_795_338_354_500_000),
        ("2026-11-22T10:05:54.312+0100", 1_795_338_354_312_000),
        ("2026-11-22T03:35:54,123456789-05:30", 1_795_338_354_123_456), ("1969-12-31T23:59:59.75Z", -250_000),
    ])
    func `a time is read with its zone, and as it is written`(text: String, microseconds: Int64) {
        let time = Timestamp(microseconds: microseconds)
        #expect(Timestamp(text) == time)
        #expect(Timestamp(time.description) == time)
    }

    @Test(arguments: [
        "", "yesterday", "2026-11-22", "2026-11-22T09:05:54", "2026-02-30T09:05:54Z", "2026-00-10T09:05:54Z",
        "2026-11-00T09:05:54Z", "2026-11-22T24:00:00Z", "2026-11-22T09:05:54.Z", "2026-11-22T09:05:54Z ",
    ])
    func `any other text is no time`(text: String) { #expect(Timestamp(text) == nil) }
}
