import Testing

@testable import Services

@Suite struct CallDurationsTests {
    @Test func `the streams of all event loops add up to more than 292 years`() {
        let day: Int64 = 86_400_000_000_000
        var table = DurationTable(unit: 1_000_000, bounds: 14, rows: 1)
        for _ in 0..<200_000 { table.add(day, to: 0) }
        var sum = table
        sum += table
        #expect(sum[0]?.buckets.last == 400_000)
        #expect(sum[0]?.seconds.rounded() == 400_000.0 * 86_400)
    }
}
