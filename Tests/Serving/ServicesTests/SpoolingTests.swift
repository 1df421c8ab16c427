import EtcdAPI
import FoundationEssentials
import Net
import SwiftProtobuf
import Synchronization
import Testing

@testable import MVCC
@testable import Services

/// What becomes of an answer of 8 MB for which a physical compaction waits.
@Suite struct SpoolingTests {
    enum Fault: CaseIterable { case none, full, fillsUp, unwritable, unreadable }

    private final class Space: SpoolSpace {
        final class Token: Sendable {}
        struct State {
            var byteCount = 0
            /// All pieces hold it.
            weak var token: Token?
        }

        let fault: Fault
        let state = Mutex(State())
        let stalls = Atomic(false)

        init(_ fault: Fault) { self.fault = fault }

        var isStalled: Bool { stalls.load(ordering: .relaxed) }
        var isInUse: Bool { state.withLock { $0.token != nil } }
        var hasRoom: Bool { fault == .fillsUp ? state.withLock { $0.byteCount < 1 << 20 } : fault != .full }

        func store(_ bytes: [UInt8]) -> Stored? {
            if fault == .unwritable { return nil }
            let token = state.withLock { state in
                let token = state.token ?? Token()
                (state.token, state.byteCount) = (token, state.byteCount + bytes.count)
                return token
            }
            return { [self] range in
                #expect(!isStalled)
                return withExtendedLifetime(token) { fault == .unreadable ? nil : Array(bytes[range]) }
            }
        }
    }

    private let values = (10..<90).map { String(repeating: "\($0)", count: 50_000) }

    /// Returns a closure that lets the client read, and says whether it has got all values.
    private func beginAnswer(_ method: EtcdAPI.Method, at member: TestMember) throws -> () -> Bool {
        for value in values { try member.put("k\(value.prefix(2))", value) }
        let (stream, key, end) = (member.open(method), data("k"), data("l"))
        if method == .watch {
            let watch = WatchCreateRequest.with { ($0.key, $0.rangeEnd, $0.prevKv) = (key, end, true) }
            try member.send(stream, WatchRequest.with { $0.createRequest = watch })
        } else {
            try member.send(stream, RangeRequest.with { ($0.key, $0.rangeEnd) = (key, end) }, end: true)
        }
        let all = DeleteRangeRequest.with { ($0.key, $0.rangeEnd) = (key, end) }
        let _: DeleteRangeResponse = try member.call(.deleteRange, all)
        let revision = try member.put("z", "v").header.revision
        _ = try member.post(
            .compact, CompactionRequest.with { ($0.revision, $0.physical) = (revision, true) })
        member.run()
        member.advance(.milliseconds(500))
        return {
            member.allow(stream, 1 << 24)
            let pairs =
                switch method {
                case .watch: try? member.responses(stream, WatchResponse.self).flatMap(\.events).map(\.prevKv)
                case .range: try? member.responses(stream, RangeResponse.self).flatMap(\.kvs)
                default: try? member.responses(stream, RangeStreamResponse.self).flatMap(\.rangeResponse.kvs)
                }
            return pairs?.map(\.value) == values.map { data($0) }
        }
    }

    @Test(arguments: [EtcdAPI.Method.range, .rangeStream, .watch], Fault.allCases)
    func `the compaction waits only for what is not spooled`(method: EtcdAPI.Method, fault: Fault) throws {
        let space = Space(fault)
        let member = try TestMember(window: 1000, spool: space)
        let readsAll = try beginAnswer(method, at: member)
        let isSpooled = fault == .none || fault == .unreadable
        // The watcher is also behind with the revision after its response.
        if method == .watch, isSpooled { member.advance(.seconds(2)) }
        #expect(member.keyspace.isCompactionHeldBack == !isSpooled)
        #expect(readsAll() == (fault != .unreadable))
        #expect(!member.keyspace.isCompactionHeldBack && !space.isInUse)
    }

    @Test(arguments: [EtcdAPI.Method.range, .rangeStream, .watch])
    func `a spool is read only when its disk no longer stalls`(method: EtcdAPI.Method) throws {
        let space = Space(.none)
        let member = try TestMember(window: 1000, spool: space)
        let readsAll = try beginAnswer(method, at: member)
        space.stalls.store(true, ordering: .relaxed)
        #expect(!readsAll())
        space.stalls.store(false, ordering: .relaxed)
        member.advance(.milliseconds(200))
        #expect(readsAll())
    }

    @Test func `a Range goes on after a stall of its spool that has outlasted the patience`() throws {
        let space = Space(.none)
        let member = try TestMember(window: 1000, spool: space)
        let readsAll = try beginAnswer(.range, at: member)
        space.stalls.store(true, ordering: .relaxed)
        #expect(!readsAll())
        member.advance(.seconds(31))
        space.stalls.store(false, ordering: .relaxed)
        member.advance(.milliseconds(200))
        #expect(readsAll())
    }

    @Test(arguments: [EtcdAPI.Method.rangeStream, .watch], [28, 31])
    func `a stream that is left unread gives its spool up after 30 s`(method: EtcdAPI.Method, seconds: Int)
        throws
    {
        let space = Space(.none)
        let member = try TestMember(window: 1000, spool: space)
        let readsAll = try beginAnswer(method, at: member)
        member.advance(.seconds(seconds))
        #expect(space.isInUse == (seconds < 30))
        #expect(readsAll() == (seconds < 30))
    }
}
