import Testing
import Wire

/// Durations, numbers and slices as Go reads and prints them.
@Suite struct GoTextTests {
    @Test(arguments: [
        ("0", 0), ("1h30m", 5_400_000_000_000), ("300ms", 300_000_000), ("1.5s", 1_500_000_000),
        ("-1m", -60_000_000_000), (".5s", 500_000_000), ("1.s", 1_000_000_000), ("1us", 1000),
        ("1µs", 1000), ("2ns", 2), ("0.1ns", 0), ("1h0.5m", 3_630_000_000_000), ("0.3h", 1_080_000_000_000),
        ("0.0625h", 225_000_000_000), ("", nil), ("5", nil), ("s", nil), (".s", nil), ("1d", nil),
        ("1 s", nil), ("9999999h", nil), ("1.2.3s", nil),
    ])
    func `durations are Go's`(text: String, nanoseconds: Int64?) {
        #expect(GoDuration.nanoseconds(text) == nanoseconds)
    }

    @Test(arguments: [
        "0s", "1h30m0s", "300ms", "1.5s", "1m0s", "2h0m0s", "1µs", "2ns", "-1m0s", "1.000000001s",
    ])
    func `a duration prints as Go prints it`(text: String) throws {
        let duration = Duration.nanoseconds(try #require(GoDuration.nanoseconds(text)))
        #expect(duration.goText == text)
    }

    @Test(arguments: [
        (0, "0"), (1, "1"), (-1, "-1"), (0.001, "0.001"), (8.192, "8.192"), (999_999, "999999"),
        (100_000, "100000"), (1_000_000, "1e+06"), (1_572_864, "1.572864e+06"), (0.0001, "0.0001"),
        (0.00001, "1e-05"), (0.0000123, "1.23e-05"), (1e21, "1e+21"), (1e100, "1e+100"),
        (123_456.789, "123456.789"), (1_234_567.8, "1.2345678e+06"), (.infinity, "+Inf"),
        (-.infinity, "-Inf"), (.nan, "NaN"), (0.1 + 0.2, "0.30000000000000004"),
    ])
    func `numbers print as Go prints them`(value: Double, text: String) {
        #expect(goNumber(value) == text)
    }

    @Test func `a slice is its values in brackets`() {
        #expect(goList([UInt8]()) == "[]")
        #expect(goList([1, 255] as [UInt8]) == "[1 255]")
        #expect(goList(["http://a", "b"]) == "[http://a b]")
    }
}
