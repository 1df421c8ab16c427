import Raft
import Testing

@testable import Store

@Suite struct RequestIDsTests {
    @Test(arguments: [1, 1 << 43, (1 << 44) - 2] as [UInt64])
    func `a member knows its own ids however many it has drawn`(microseconds: UInt64) {
        let boot = RequestIDs.Boot(
            member: MemberID(7), microseconds: microseconds, drawn: RequestIDs.cycle - 5)
        var ids = boot.ids(loop: 3)
        let drawn = (0..<10).map { _ in ids.draw() }
        #expect(
            Set(drawn).count == 10 && drawn.allSatisfy { boot.issued($0) && RequestIDs.loop(of: $0) == 3 })
    }
}
