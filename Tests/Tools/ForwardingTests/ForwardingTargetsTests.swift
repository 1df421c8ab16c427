import Net
import Testing

@testable import Forwarding

@Suite struct `The member a connection is forwarded to` {
    private let now = MonotonicTime(nanoseconds: 1_000_000_000)

    @Test func `is the next one of those that are asked first`() {
        var targets = ForwardingTargets([
            .init(host: "a", port: 1), .init(host: "b", port: 1), .init(host: "spare", port: 1, priority: 1),
        ])
        let orders = (0..<3).map { _ in targets.order(at: now).map(\.host) }
        #expect(Set(orders.map { $0[0] }) == ["a", "b"])
        #expect(orders.allSatisfy { $0.count == 3 && $0[2] == "spare" })
    }

    @Test func `is none that did not answer, while there is another`() {
        var targets = ForwardingTargets([.init(host: "a", port: 1), .init(host: "b", port: 1)])
        targets.dialled(.init(host: "a", port: 1), restsUntil: now + .seconds(60))
        for _ in 0..<3 { #expect(targets.order(at: now).map(\.host) == ["b", "a"]) }
        targets.dialled(.init(host: "b", port: 1), restsUntil: now + .seconds(60))
        #expect(targets.order(at: now).count == 2)
        let later = now + .seconds(61)
        #expect(Set((0..<2).map { _ in targets.order(at: later)[0].host }) == ["a", "b"])
    }
}
