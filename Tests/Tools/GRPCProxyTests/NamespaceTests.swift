import EtcdAPI
import EtcdClient
import FoundationEssentials
import SwiftProtobuf
import Testing

@testable import GRPCProxy

struct NamespaceTests {
    private let namespace = Namespace(Array("ns/".utf8))

    private func entered<M: Message>(_ message: M, _ method: EtcdAPI.Method) throws -> M {
        let bytes: [UInt8] = try message.serializedBytes()
        return try M(serializedBytes: unsafe namespace.entering(method.shapes.request, bytes.span.bytes))
    }

    private func left<M: Message>(_ message: M, _ method: EtcdAPI.Method) throws -> M {
        let bytes: [UInt8] = try message.serializedBytes()
        return try M(serializedBytes: unsafe namespace.leaving(method.shapes.answer, bytes.span.bytes))
    }

    private func pair(_ key: String) -> EtcdAPI.KeyValue {
        var pair = EtcdAPI.KeyValue()
        pair.key = Data(key.utf8)
        pair.value = Data("ns/value".utf8)
        pair.modRevision = 7
        return pair
    }

    @Test(arguments: [
        ("a", "", "ns/a", ""), ("a", "c", "ns/a", "ns/c"), ("\0", "\0", "ns/\0", "ns0"), ("", "", "", ""),
    ])
    func `a range stays within the namespace`(key: String, end: String, wanted: String, wantedEnd: String)
        throws
    {
        var request = RangeRequest()
        request.key = Data(key.utf8)
        request.rangeEnd = Data(end.utf8)
        request.limit = 5
        request.serializable = true
        let entered = try entered(request, .range)
        #expect(entered.key == Data(wanted.utf8) && entered.rangeEnd == Data(wantedEnd.utf8))
        #expect(entered.limit == 5 && entered.serializable)
    }

    @Test func `behind a prefix of the largest bytes comes the end of all keys`() throws {
        let namespace = Namespace([0xff, 0xff])
        #expect(namespace.range([1], [0]).rangeEnd == [0])
        #expect(Namespace([1, 0xff]).range([1], [0]).rangeEnd == [2])
    }

    @Test func `transactions are changed at every depth`() throws {
        var put = PutRequest()
        put.key = Data("k".utf8)
        put.value = Data("v".utf8)
        var inner = TxnRequest()
        inner.success = [.with { $0.requestPut = put }]
        var delete = DeleteRangeRequest()
        delete.key = Data("a".utf8)
        delete.rangeEnd = Data("b".utf8)
        var request = TxnRequest()
        request.compare = [
            .with {
                $0.key = Data("c".utf8)
                $0.rangeEnd = Data("d".utf8)
                $0.value = Data("x".utf8)
            }
        ]
        request.success = [.with { $0.requestTxn = inner }]
        request.failure = [.with { $0.requestDeleteRange = delete }]

        let entered = try entered(request, .txn)
        #expect(entered.compare[0].key == Data("ns/c".utf8))
        #expect(entered.compare[0].rangeEnd == Data("ns/d".utf8))
        #expect(entered.compare[0].value == Data("x".utf8))
        #expect(entered.success[0].requestTxn.success[0].requestPut.key == Data("ns/k".utf8))
        #expect(entered.success[0].requestTxn.success[0].requestPut.value == Data("v".utf8))
        #expect(entered.failure[0].requestDeleteRange.rangeEnd == Data("ns/b".utf8))
    }

    @Test func `answers lose the prefix of their keys and keep their values`() throws {
        var range = RangeResponse()
        range.kvs = [pair("ns/a"), pair("ns/b")]
        range.count = 2
        var response = TxnResponse()
        response.succeeded = true
        response.responses = [.with { $0.responseRange = range }]
        let seen = try left(response, .txn)
        #expect(seen.responses[0].responseRange.kvs.map(\.key) == [Data("a".utf8), Data("b".utf8)])
        #expect(seen.responses[0].responseRange.kvs[0].value == Data("ns/value".utf8))
        #expect(seen.responses[0].responseRange.count == 2 && seen.succeeded)

        var watched = WatchResponse()
        watched.events = [
            .with {
                $0.kv = pair("ns/a")
                $0.prevKv = pair("ns/a")
            }
        ]
        let event = try left(watched, .watch).events[0]
        #expect(event.kv.key == Data("a".utf8) && event.prevKv.key == Data("a".utf8))
    }

    @Test func `a lease shows its keys of the namespace only`() throws {
        var response = LeaseTimeToLiveResponse()
        response.id = 7
        response.keys = [Data("ns/a".utf8), Data("other".utf8)]
        let seen = try left(response, .leaseTimeToLive)
        #expect(seen.keys == [Data("a".utf8)] && seen.id == 7)
    }
}
