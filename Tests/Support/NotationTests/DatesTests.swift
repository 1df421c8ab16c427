import Notation
import Testing

struct DatesTests {
    private let time: Int64 = 1_795_338_354_000_000

    @Test func `times are read as Go and this server write them`() {
        #expect(Dates.time(rfc3339: "2026-11-22T09:05:54Z") == time)
        #expect(Dates.time(rfc3339: "2026-11-22T09:05:54.5Z") == time + 500_000)
        #expect(Dates.time(rfc3339: "2026-11-22T09:05:54.9999999Z") == time + 999_999)
        #expect(Dates.time(rfc3339: "2026-11-22T10:05:54+01:00") == time)
        #expect(Dates.time(rfc3339: "2026-11-22T04:35:54-04:30") == time)
        for text in ["", "2026-11-22", "2026-11-22T09:05Z", "2026-11-22T09:05:54", "2026-11-22T09:05:60Z"] {
            #expect(Dates.time(rfc3339: text) == nil, "\(text)")
        }
    }

    @Test(arguments: ["+01", "+1:00", "+24:00", "+01:60", "++100", "+01:00x", "GMT", "Zx", ".\u{bd}Z"])
    func `a time with a malformed end is refused`(end: String) {
        #expect(Dates.time(rfc3339: "2026-11-22T09:05:54" + end) == nil)
    }

    @Test func `the date of HTTP is read`() {
        #expect(Dates.time(http: "Sun, 22 Nov 2026 09:05:54 GMT") == time)
        #expect(Dates.time(http: "Thu, 01 Jan 1970 00:00:01 GMT") == 1_000_000)
        #expect(Dates.time(http: "Sun, 22 Non 2026 09:05:54 GMT") == nil)
    }

    @Test func `a fraction is cut, and no time is too far away to be written`() {
        #expect(Dates.text(time + 999_999, places: 0) == "2026-11-22T09:05:54Z")
        #expect(Dates.text(time + 999_999, places: 3, offset: 20_700) == "2026-11-22T14:50:54.999+0545")
        #expect(Dates.text(-1, places: 6) == "1969-12-31T23:59:59.999999Z")
        #expect(
            Dates.text(.max, places: 6).hasSuffix(".775807Z") && Dates.text(.min, places: 0).hasSuffix("Z"))
    }
}
