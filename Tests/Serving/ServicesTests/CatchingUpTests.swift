import EtcdAPI
import Raft
import Replication
import Store
import SwiftProtobuf
import Synchronization
import Testing

@testable import Services

/// Calls that wait for a ReadIndex, and are answered without one where there is no majority.
@Suite struct CatchingUpTests {
    private static let methods: [EtcdAPI.Method] = [.range, .rangeStream, .txn, .hashKV, .hash, .snapshot]
    private let member: TestMember

    init() throws {
        member = try TestMember()
        member.isStalled = true
    }

    private func call(_ method: EtcdAPI.Method, revision: Int64 = 2, _ metadata: [(String, String)] = [])
        throws -> UInt32
    {
        let range = RangeRequest.with { ($0.key, $0.serializable, $0.revision) = (data("k"), true, revision) }
        let request: any SwiftProtobuf.Message =
            switch method {
            case .range, .rangeStream: range
            case .txn: TxnRequest.with { $0.success = [.with { $0.requestRange = range }] }
            case .hashKV: HashKVRequest.with { $0.revision = revision }
            default: SnapshotRequest()
            }
        let stream = member.open(method, metadata)
        try member.send(stream, request, end: true)
        return stream
    }

    /// Whether the call was answered, or was given to the maintenance thread.
    private func hasRun(_ stream: UInt32) -> Bool {
        member.status(stream) != nil || member.engine.state.withLock { !$0.operations.isEmpty }
    }

    @Test(arguments: methods) func `it sees a write that arrives after it`(method: EtcdAPI.Method) throws {
        let stream = try call(method)
        try member.send(member.open(.put), PutRequest.with { $0.key = data("k") }, end: true)
        member.services.handle(.leaderChanged)
        #expect(!hasRun(stream))
        member.isStalled = false
        member.advance(.milliseconds(500))
        #expect(hasRun(stream) && member.status(stream)?.code ?? 0 == 0)
    }

    @Test(arguments: methods)
    func `without a majority it runs within an election timeout`(method: EtcdAPI.Method) throws {
        let stream = try call(method)
        member.advance(.milliseconds(800))
        #expect(!hasRun(stream))
        member.advance(.milliseconds(100))
        #expect(hasRun(stream) && member.status(stream)?.code ?? 11 == 11)
    }

    @Test func `it leaves a client in a hurry half of its time`() throws {
        let stream = try call(.hash, [("grpc-timeout", "400m")])
        member.advance(.milliseconds(200))
        #expect(hasRun(stream) && member.status(stream) == nil)
    }

    @Test(arguments: methods)
    func `a member that knows it is cut off does not wait`(method: EtcdAPI.Method) throws {
        member.engine.state.withLock { ($0.status.leader, $0.status.health.unavailability) = (nil, .cutOff) }
        #expect(hasRun(try call(method)))
    }

    @Test(arguments: methods.prefix(4))
    func `a revision that the member has needs no ReadIndex`(method: EtcdAPI.Method) throws {
        #expect(hasRun(try call(method, revision: 1)) && member.askedReads == 0)
    }

    @Test func `a member that catches up keeps a backup waiting for as long as it makes progress`() throws {
        member.engine.state.withLock { $0.lacksReadIndex = true }
        let (read, backup) = (try call(.range), try call(.snapshot))
        member.advance(.seconds(20))
        #expect(member.status(read)?.code == 14 && !hasRun(backup))
        member.engine.state.withLock { $0.status.health.expectedWait = .infinity }
        member.advance(.seconds(7))
        #expect(member.status(backup)?.code == 14)
    }

    @Test func `a member that waits for its promotion makes a backup at once`() throws {
        let coming = try TestMember(role: .comingVoter)
        try coming.send(coming.open(.snapshot), SnapshotRequest(), end: true)
        #expect(coming.engine.take(\.operations).count == 1)
    }
}
