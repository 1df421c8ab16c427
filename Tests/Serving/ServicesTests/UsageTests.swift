import EtcdAPI
import FoundationEssentials
import Invariants
import MVCC
import Net
import SwiftProtobuf
import Testing

@testable import HTTP
@testable import Services

@Suite struct `The usage of a member` {
    private func clients(_ member: TestMember, token: String? = nil) throws -> [String: ClientRow] {
        let rows = try member.call(.clients, ClientsRequest(), as: ClientsResponse.self, token: token).clients
        return Dictionary(uniqueKeysWithValues: rows.map { ("\($0.kind) \(text($0.name))", $0) })
    }

    @Test func `is counted by address, over all its connections and beyond their end`() throws {
        let member = try TestMember()
        let connections = ["[::2]:1", "[::2]:2", "10.0.0.3:1"].map { TestConnection(to: member, from: $0) }
        member.setWorkTime(.milliseconds(1))
        for (place, count) in [(2, 1), (0, 2), (1, 30)] {
            connections[place].put(bytes: 1000, times: count)
            member.serve([connections[place]], passes: 2)
        }
        let seconds = try clients(member).mapValues(\.total.seconds)
        #expect(
            seconds["address [::2]", default: 0] >= 0.032 && seconds["address 10.0.0.3", default: 1] < 0.01)
        connections[2].call(.watch, WatchRequest.with { $0.createRequest.key = data("k") }, times: 3)
        member.serve(connections, passes: 2)
        connections[1].server.closed()
        let rows = try clients(member)
        let (heavy, light) = (try #require(rows["address [::2]"]), try #require(rows["address 10.0.0.3"]))
        #expect(heavy.total.calls == 32 && heavy.connections == 1 && heavy.remote == "[::2]:2")
        #expect((32_000..<36_000).contains(heavy.total.receivedBytes) && heavy.total.sentBytes > 32 * 20)
        #expect(heavy.watches == 0 && light.watches == 3)
        member.setWorkTime(.zero)
        member.advance(.seconds(12))
        let later = try #require(try clients(member)["address [::2]"])
        #expect(later.perSecond.calls == 0 && later.total.calls == 32)
    }

    @Test func `is counted by user when one is known`() throws {
        let member = try TestMember.withAuthentication()
        let (user, root) = (try member.login("u", "pw"), try member.login("root", "secret"))
        let request = RangeRequest.with { $0.key = data("a") }
        for _ in 0..<10 { try member.call(.range, request, as: RangeResponse.self, token: user) }
        let rows = try clients(member, token: root)
        #expect(try #require(rows["user u"]).total.calls >= 10 && rows["user root"]?.connections == 1)
    }

    @Test func `names a client by its certificate rather than its address`() {
        #expect(
            ClientName(remote: "10.0.0.1:5", commonName: Array("api".utf8)).description == "certificate api")
        #expect(ClientName(remote: "@", commonName: nil).description == "address @")
    }

    @Test func `remembers a bounded number of clients, the busiest among them`() {
        let now = MonotonicTime(nanoseconds: 0)
        let ledger = ClientLedger(now: now)
        for number in 0..<10_000 {
            let account = ledger.open(remote: "host\(number):1", commonName: nil)
            account.countCall()
            account.close()
            account.charge(.milliseconds(number == 7 ? 100 : 1))
            #expect(ledger.count <= 2 * ClientLedger.clientsMax)
        }
        let report = ledger.report(watches: [:], now: now)
        #expect(report.count == ClientLedger.clientsMax && report[0].remote == "host7:1")
    }

    @Test func `charges the delivery of events to those who watch`() {
        let now = MonotonicTime(nanoseconds: 0)
        let ledger = ClientLedger(now: now)
        let accounts = ["a:1", "b:1", "c:1"].map { ledger.open(remote: $0, commonName: nil) }
        ledger.chargeWatches(until: now + .seconds(1))
        let report = ledger.report(watches: [accounts[0].number: 1, accounts[1].number: 999], now: now)
        #expect(report.map(\.remote) == ["b:1", "a:1", "c:1"] && report[0].total.time.value > 990_000_000)
    }

    @Test func `charges a watcher that has left for its events, and not those who stay`() {
        let now = MonotonicTime(nanoseconds: 0)
        let ledger = ClientLedger(now: now)
        let accounts = ["a:1", "b:1"].map { ledger.open(remote: $0, commonName: nil) }
        ledger.chargeWatches(until: now + .seconds(1))
        accounts[1].countCall()
        accounts[1].usage.sentBytes = 1 << 20
        accounts[1].close()
        accounts[1].countEnded(watches: 1)
        let report = ledger.report(watches: [accounts[0].number: 1], now: now)
        #expect(report.map(\.remote) == ["b:1", "a:1"] && report[0].total.time.value > 990_000_000)
    }

    @Test func `lists a client with leaked watches before one that takes a little time`() throws {
        let member = try TestMember()
        let connections = ["10.0.0.1:1", "10.0.0.2:1"].map { TestConnection(to: member, from: $0) }
        connections[1].call(.watch, WatchRequest.with { $0.createRequest.key = data("w") }, times: 1000)
        member.serve(connections, passes: 10)
        member.setWorkTime(.microseconds(10))
        connections[0].put(bytes: 10)
        member.serve(connections, passes: 2)
        let rows = try member.call(.clients, ClientsRequest(), as: ClientsResponse.self).clients
        #expect(text(rows[0].name) == "10.0.0.2")
    }

    private func prefixes(_ member: TestMember, below prefix: String = "", depth: Int) throws -> [String] {
        var census = PrefixCensus()
        return census.rows(of: member.keyspace, .init(prefix: Array(prefix.utf8), depth: depth))
            .map { "\(String(decoding: $0.prefix, as: UTF8.self)) \($0.keys) \($0.writes)" }
    }

    @Test func `lists the largest prefixes, each with all that is below it`() throws {
        let member = try TestMember()
        for key in ["/r/a", "/r/pods/n/1", "/r/pods/n/2", "/r/pods/n/2", "/r/q", "flat", "gone/1", "x/1"] {
            try member.put(key, String(repeating: "v", count: 100))
        }
        try member.delete("gone/1")
        #expect(try prefixes(member, depth: 2) == [" 6 7", "/r/ 4 5", "/r/pods/ 2 3", "gone/ 0 0", "x/ 1 1"])
        #expect(try prefixes(member, depth: 0) == [" 6 7"])
        #expect(try prefixes(member, below: "/r/pods/", depth: 9) == ["/r/pods/ 2 3", "/r/pods/n/ 2 3"])
        #expect(try prefixes(member, below: "none", depth: 1) == ["none 0 0"])
    }

    @Test func `lists a bounded number of prefixes, and counts keys across pages`() throws {
        let member = try TestMember { $0.txnOperationsMax = 1000 }
        for batch in 0..<9 {
            var request = TxnRequest()
            request.success = (0..<1000).map { number in
                .with { $0.requestPut.key = data("\(batch)-\(number)/k") }
            }
            try member.call(.txn, request, as: TxnResponse.self)
        }
        try member.put("4-4/large", String(repeating: "v", count: 1000))
        let rows = try prefixes(member, depth: 1)
        #expect(rows.count == PrefixCensus.rowsMax && rows.prefix(2) == [" 9001 9001", "4-4/ 2 2"])
    }
}
