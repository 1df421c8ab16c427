import Net
import Scheduling
import Testing

@testable import HTTP

/// A link of unlimited bandwidth, so that only the windows decide how many round trips a transfer takes.
private final class Link {
    let pair: SessionPair
    private let roundTrip: Duration

    init(milliseconds: Int = 30, _ clients: ClientLedger? = nil) {
        pair = SessionPair(GRPCClientConfiguration.limits, HTTPLimits(), clients: clients)
        roundTrip = .milliseconds(milliseconds)
    }

    var serverWindow: Int { pair.serverSession.receiveWindow.size }

    private func roundTrips(until isDone: () -> Bool) -> Int {
        for count in 0..<1000 {
            if isDone() { return count }
            for fromClient in [true, false] {
                pair.now = pair.now + roundTrip / 2
                let sender: SessionPair.End = fromClient ? pair.client : pair.server
                while sender.wantsFlush { pair.carry(fromClient: fromClient, size: 256 << 10, count: .max) }
            }
        }
        return .max
    }

    private func call(with size: Int) {
        let call = GRPCClientCall(ClientHarness.headers("Stream"), pair.caller)
        call.send([UInt8](repeating: 1, count: size))
        #expect(pair.clientSession.begin(call))
    }

    /// Returns the round trips for `count` requests at once.
    @discardableResult func upload(_ count: Int, of size: Int = 16_000) -> Int {
        pair.answerer.messages = [:]
        for _ in 0..<count { call(with: size) }
        return roundTrips { pair.answerer.messages.values.first?.count == count }
    }

    /// Returns the round trips for one response.
    func download(mebibytes: Int) -> Int {
        upload(1, of: 1)
        pair.answerer.open.last?.send([UInt8](repeating: 1, count: mebibytes << 20))
        return roundTrips { !pair.caller.messages.isEmpty }
    }
}

@Suite struct HTTP2DistanceTests {
    private func ledger(mebibytes: Int) -> ClientLedger {
        var limits = ServingLimits()
        limits.budgetBytes = mebibytes << 20
        return ClientLedger(limits: limits, now: MonotonicTime(nanoseconds: 0))
    }

    @Test(arguments: [4, 30, 300]) func `a far client reads 40 MiB in six round trips`(milliseconds: Int) {
        let link = Link(milliseconds: milliseconds)
        #expect(link.download(mebibytes: 40) <= 6)
        #expect(link.pair.clientSession.receiveWindow.size == 16 << 20)
    }

    @Test func `the window of a near client stays as it is`() {
        #expect(Link(milliseconds: 3).download(mebibytes: 8) > 8)
    }

    @Test func `a far client writes 24 MB in seven round trips, and then the largest request in one`() {
        let link = Link(ledger(mebibytes: 32))
        #expect(link.upload(1500) <= 7)
        #expect(link.upload(1, of: 1536 << 10) == 1)
    }

    @Test func `far clients share a quarter of the budget, and an idle one leaves its part to the others`() {
        let clients = ledger(mebibytes: 8)
        let (first, second) = (Link(clients), Link(clients))
        first.upload(300)
        #expect(first.serverWindow == 3 << 20)
        second.upload(300)
        first.upload(300)
        #expect(first.serverWindow == 2 << 20 && second.serverWindow == 2 << 20)
        first.pair.now = first.pair.now + .seconds(3)
        clients.tick()
        second.upload(300)
        #expect(second.serverWindow == 3 << 20 && clients.sessions.count == 1)
    }

    @Test func `the window goes back to its initial size while memory is short`() throws {
        let link = Link(ledger(mebibytes: 8))
        link.upload(300)
        let share = try #require(link.pair.serverSession.account).share
        let waiting = Reservation(2 << 20, of: .waitingRequests, for: share)
        link.upload(300)
        #expect(link.serverWindow == 1 << 20)
        _ = consume waiting
    }
}
