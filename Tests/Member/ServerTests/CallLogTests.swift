import Net
import Store
import Telemetry
import TestSupport
import Testing

@testable import Services

@Suite struct CallLogTests {
    private let lines = LoggedLines()

    private func makeLog() -> CallLog {
        CallLog(
            thresholds: CallLog.Thresholds(request: .seconds(1), apply: .seconds(1)), logger: lines.logger)
    }

    @Test func `leases that expire all at once are told when it begins and when it is over`() {
        var storm = ExpiryStorm()
        let (log, start) = (makeLog(), MonotonicTime.now())
        storm.look(found: 3, at: start, log)
        #expect(lines.take().isEmpty)
        for _ in 0..<5 { storm.look(found: Lessor.expiredBatchMax, at: start, log) }
        #expect(lines.take() == ["many leases expire at once; revoking them takes a while"])
        storm.look(found: 7, at: start + .seconds(1), log)
        storm.look(found: 0, at: start + .seconds(1), log)
        #expect(lines.take() == ["the leases that expired at once are being revoked"])
    }

    @Test func `of a kind of line that comes often ten a second are written, and the others counted`() {
        let log = makeLog()
        for _ in 0..<100 { log.reportRetry(1, after: .milliseconds(500)) }
        #expect(lines.take().count == 10)
        var budget = LineBudget(lines: 2, per: .seconds(1))
        #expect((0..<5).map { _ in budget.take(at: 0) } == [0, 0, nil, nil, nil])
        #expect(budget.take(at: 1_000_000_000) == 3)
    }
}
