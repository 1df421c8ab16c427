import EtcdAPI
import FoundationEssentials
import HTTP
import SwiftProtobuf
import Testing

@testable import EtcdClient

/// A change of one key; without an address it is a deletion.
private typealias Change = (key: Int, address: String?)

private let changes: [Change] = (1...200).map { ($0 * 7 % 10, $0 % 3 == 0 ? nil : "\($0 % 4)") }

/// The sorted addresses after so many of the changes.
private func addresses(after count: Int) -> [String] {
    changes.prefix(count).reduce(into: [Int: String]()) { $0[$1.key] = $1.address }.values.sorted()
}

private func registration(_ address: String) -> String { #"{"Addr":"\#(address)"}"# }

/// An empty store, whose watches get the changes as revisions 1 to 200.
private func history() async throws -> FakeServer {
    try await FakeServer.start { question in
        guard question.method == Method.watch.path else { return try .message(RangeResponse()) }
        var told = WatchResponse()
        for (revision, change) in zip(Int64(1)..., changes) {
            var event = EtcdAPI.Event()
            (event.kv.key, event.kv.modRevision) = (Data("\(change.key)".utf8), revision)
            event.type = change.address == nil ? .delete : .put
            event.kv.value = Data((change.address.map(registration) ?? "").utf8)
            told.events.append(event)
        }
        return FakeServer.Reply(
            messages: try [.with { $0.created = true }, told].map { try $0.serializedBytes() }, end: nil)
    }
}

@Suite struct `Recipes of the client` {
    @Test(arguments: [1, 16, 200])
    func `a view makes one copy for each state that is kept, and those stay as they were`(keptMax: Int)
        async throws
    {
        let server = try await history()
        var states = try Client(.patient(server.endpoint)).view(.all).makeAsyncIterator()
        var kept: [LiveView.State] = []
        for _ in 0...changes.count {
            if let state = try await states.next() { kept = (kept + [state]).suffix(keptMax) }
        }
        #expect(kept.count == keptMax && states.tables.copyCount == keptMax)
        for state in kept {
            let expected = addresses(after: Int(state.revision)).map(registration)
            #expect(state.keyValues.values.map(\.value.text).sorted() == expected)
        }
    }

    /// The tests beside it may hold every thread for minutes.
    @Test(.timeLimit(.minutes(15))) func `a state that is kept is stale while its view has no member`()
        async throws
    {
        let (watches, returns) = (Record<Bool>(), Record<Bool>())
        let server = try await FakeServer.start { question in
            guard question.method == Method.watch.path else { return try .message(RangeResponse()) }
            let created = try WatchResponse.with { $0.created = true }.serializedBytes() as [UInt8]
            let lost = GRPCStatus(.unavailable, "etcdserver: no leader")
            if watches.append(true) == 1 { return FakeServer.Reply(messages: [created], end: lost) }
            return returns.all.isEmpty ? .init(end: lost) : .init(messages: [created], end: nil)
        }
        let view = try Client(.patient(server.endpoint)).view(.all)
        let states = Record<LiveView.State>()
        let following = Task { for try await state in view { _ = states.append(state) } }
        defer { following.cancel() }
        func becomes(stale: Bool) async -> Bool {
            while states.all.first?.isStale != stale, !Task.isCancelled { await Task.yield() }
            return states.all.first?.isStale == stale
        }
        #expect(await becomes(stale: true))
        _ = returns.append(true)
        #expect(await becomes(stale: false) && states.all.count == 1)
    }

    @Test func `addresses stay sorted in the same two arrays`() async throws {
        let server = try await history()
        var lists = Addresses(client: try Client(.patient(server.endpoint)), service: "").makeAsyncIterator()
        for count in 0...changes.count { #expect(try await lists.next() == addresses(after: count)) }
        #expect(lists.sorted.copyCount == 1)
    }

    @Test(arguments: [false, true])
    func `an update whose response is lost is sent again only if its key existed`(existed: Bool) async throws
    {
        let writes = Record<Bool>()
        let server = try await FakeServer.start { question in
            if question.method == Method.range.path {
                return try .message(
                    RangeResponse.with { $0.kvs = existed ? [.with { $0.modRevision = 5 }] : [] })
            }
            if writes.append(true) == 1 { return .end(.unavailable, "etcdserver: request timed out") }
            // Another client has deleted the key.
            return try .message(TxnResponse.with { $0.succeeded = !existed })
        }
        let client = try Client(.patient(server.endpoint))
        let error = await #expect(throws: EtcdError.self) { try await client.update("a") { _ in "b" } }
        let text = "etcdserver: request timed out; the update may or may not be written"
        #expect(error == EtcdError(.unavailable, text, isOutcomeUnknown: true))
        #expect(writes.all.count == (existed ? 2 : 1))
    }

    @Test func `the second task that reads a watch or a snapshot gets an error`() async throws {
        func firstError(reading sequence: some AsyncSequence & Sendable) async -> EtcdError? {
            await #expect(throws: EtcdError.self) {
                try await withThrowingDiscardingTaskGroup { group in
                    for _ in 0..<2 { group.addTask { for try await _ in sequence {} } }
                }
            }
        }
        let server = try await FakeServer.start { question in
            guard question.method == Method.watch.path else { return .silence }
            return .init(messages: [try WatchResponse.with { $0.created = true }.serializedBytes()], end: nil)
        }
        let client = try Client(.patient(server.endpoint))
        #expect(await firstError(reading: try await client.watch("a")) == .secondReader)
        #expect(await firstError(reading: try await client.snapshot()) == .secondReader)
        await client.close()
    }
}
