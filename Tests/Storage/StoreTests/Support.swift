import Backend
import EtcdAPI
import FoundationEssentials
import Glibc
import TestSupport
import Testing
import MVCC
import Raft
@testable import Store
import SwiftProtobuf
import Synchronization
import Wire

/// A state machine on a database of its own, fed with entries made from generated messages.
final class Machine {
    static let member = MemberID(0x2ca4_69ed_f1cf_c7a5)

    let scratch: Scratch
    let environment: Environment
    let keyspace: Keyspace
    let lessor: Lessor
    let membership: Membership
    let alarms: Alarms
    let auth: AuthStore
    let machine: StateMachine
    var flusher: Flusher
    let reader: KeyspaceReader
    var ids: RequestIDs
    var index: UInt64
    var now = Duration.zero
    /// Whose the requests are while authentication is on.
    var asker = AuthIdentity()
    var limits = ReadLimits()
    var room = SortRoom()
    var log: [Entry] = []

    /// `scratch`: of an earlier machine, to open its database again.
    init(
        in scratch: Scratch = Scratch(), startedAt microseconds: UInt64 = 1_000_000,
        member: MemberID = Machine.member, minimumTTL: Int64 = 2
    ) throws {
        self.scratch = scratch
        environment = try Environment(path: scratch.database)
        keyspace = try Keyspace(environment: environment)
        flusher = Flusher(keyspace)
        let state = try StoredState.load(from: environment)
        let store = try MemberStore(
            keyspace, state, localID: member, clusterID: 1, minimumTTL: minimumTTL,
            tokens: .simple(SimpleTokens(timeToLive: .seconds(300))))
        (lessor, membership, alarms, auth) = (store.lessor, store.membership, store.alarms, store.auth)
        let boot = RequestIDs.Boot(member: member, microseconds: microseconds)
        machine = StateMachine(store, state, boot: boot)
        ids = boot.ids(loop: 3)
        index = machine.consistentIndex.rawValue
        reader = keyspace.makeReader()
    }

    var revision: Int64 { keyspace.currentRevision }

    /// Makes everything applied durable.
    func flush() throws {
        while try flusher.flush().hasMore {}
    }

    func entry(_ data: [UInt8], kind: Entry.Kind = .normal) -> Entry {
        index += 1
        return Entry(id: EntryID(term: Term(2), index: LogIndex(index)), kind: kind, data: data)
    }

    @discardableResult
    func apply(_ entries: [Entry]) throws -> ApplyResults {
        var results = ApplyResults()
        try machine.apply(entries, at: now, into: &results)
        log += entries
        return results
    }

    func request(_ kind: InternalRaftRequest.Kind, _ message: some SwiftProtobuf.Message) throws -> (
        id: UInt64, data: [UInt8]
    ) {
        let id = ids.draw()
        let body: [UInt8] = try message.serializedBytes()
        var data: [UInt8] = []
        unsafe data.appendInternalRaftRequest(
            kind, body.span.bytes, id: id, username: asker.user, authRevision: asker.revision)
        return (id, data)
    }

    /// Applies one request and gives its answer.
    @discardableResult
    func perform(_ kind: InternalRaftRequest.Kind, _ message: some SwiftProtobuf.Message) throws -> Outcome {
        let (id, data) = try request(kind, message)
        let replies = try apply([entry(data)]).replies
        guard replies.count == 1, replies[0].id == id else { return .failure(.memberNotFound) }
        return replies[0].outcome
    }

    @discardableResult
    func put(_ key: String, _ value: String, lease: Int64 = 0) throws -> Outcome {
        try perform(
            .put,
            PutRequest.with {
                $0.key = .init(bytes(key)); $0.value = .init(bytes(value)); $0.lease = lease
            })
    }

    @discardableResult
    func delete(_ key: String, _ end: String = "") throws -> Outcome {
        try perform(
            .deleteRange,
            DeleteRangeRequest.with {
                $0.key = .init(bytes(key)); $0.rangeEnd = .init(bytes(end)); $0.prevKv = true
            })
    }

    @discardableResult
    func grant(_ id: Int64, ttl: Int64) throws -> Outcome {
        try perform(
            .leaseGrant,
            LeaseGrantRequest.with {
                $0.id = id; $0.ttl = ttl
            })
    }

    @discardableResult
    func compact(_ revision: Int64) throws -> Outcome {
        try perform(.compaction, CompactionRequest.with { $0.revision = revision })
    }

    /// The newest value of a key.
    func value(_ key: String) throws -> String? {
        let query = RangeQuery(key: bytes(key))
        return try range(query).kvs.first.map { text($0.value) }
    }

    var reads: ReadContext { ReadContext(reader, limits: limits, room: room) }

    /// All bytes that a reader makes, drained in pieces. `between` is called after each step.
    func drain(_ answer: any MessageReader, piece: Int = 10_000, between: () throws -> Void = {}) throws
        -> [UInt8]
    {
        defer { answer.pin.release() }
        var (message, buffer) = ([UInt8](), [UInt8](repeating: 0, count: piece))
        while answer.canAdvance || answer.readyBytes > 0 {
            do {
                if answer.canAdvance {
                    // A portion may end with a whole leaf, and has keys and bytes.
                    #expect(try answer.advance(workMax: .max) <= 3 * 1024)
                } else {
                    let count = try unsafe buffer.withUnsafeMutableBytes { try unsafe answer.drain(into: $0) }
                    message += buffer[..<count]
                }
            } catch let error as MVCCError { throw ReadError(error) }
            reader.closeView()
            try between()
        }
        #expect(answer is ChunkReader || answer.messageSize == message.count)
        return message
    }

    func answer(_ query: RangeQuery) throws -> AnswerReader { try AnswerReader(query, reads) { _ in [] } }

    func answer(deferred outcome: Outcome) throws -> AnswerReader {
        let deferred: DeferredAnswer? = if case .deferred(let answer) = outcome { answer } else { nil }
        return AnswerReader(try #require(deferred), reads) { _ in [] }
    }

    func read<Response: SwiftProtobuf.Message>(deferred outcome: Outcome) throws -> Response {
        try Response(serializedBytes: drain(answer(deferred: outcome)))
    }

    func range(_ query: RangeQuery) throws -> RangeResponse {
        try RangeResponse(
            serializedBytes: reads.answerDirectly(query) { _, _ in [] }?.message ?? drain(answer(query)))
    }

    /// Validates and applies a Txn, or reads it when it only reads; throws what the client would be told.
    func txn(_ request: TxnRequest, operationsMax: Int = 128) throws -> (
        revision: Int64, response: TxnResponse
    ) {
        let encoded: [UInt8] = try request.serializedBytes()
        let transaction = try unsafe Transaction(decoding: encoded.span.bytes)
        try unsafe transaction.validate(operationsMax: operationsMax, in: encoded.span.bytes)
        if transaction.isReadOnly {
            let reading = ReadOnlyTransaction(transaction, request: encoded, isLong: false)
            let answer = AnswerReader(reading, reads) { _ in [] }
            return (answer.pin.currentRevision, try TxnResponse(serializedBytes: drain(answer)))
        }
        switch try perform(.txn, request) {
        case .deferred(let answer): return (answer.revision, try read(deferred: .deferred(answer)))
        case .txn(let revision, let response): return (revision, try TxnResponse(serializedBytes: response))
        case .failure(let error): throw error
        default: throw StoreError.keyNotFound
        }
    }
}

// Requests, in few letters.

func put(_ key: String, _ value: String = "v", lease: Int64 = 0) -> RequestOp {
    .with {
        $0.requestPut = .with {
            $0.key = .init(bytes(key)); $0.value = .init(bytes(value)); $0.lease = lease
        }
    }
}

func del(_ key: String, _ end: String = "") -> RequestOp {
    .with {
        $0.requestDeleteRange = .with {
            $0.key = .init(bytes(key)); $0.rangeEnd = .init(bytes(end))
        }
    }
}

func get(_ key: String, _ end: String = "", revision: Int64 = 0) -> RequestOp {
    .with {
        $0.requestRange = .with {
            $0.key = .init(bytes(key)); $0.rangeEnd = .init(bytes(end)); $0.revision = revision
        }
    }
}

func nested(_ compares: [Compare] = [], then success: [RequestOp] = [], else failure: [RequestOp] = [])
    -> RequestOp
{
    .with { $0.requestTxn = txn(compares, then: success, else: failure) }
}

func txn(_ compares: [Compare] = [], then success: [RequestOp] = [], else failure: [RequestOp] = [])
    -> TxnRequest
{
    .with {
        $0.compare = compares
        $0.success = success
        $0.failure = failure
    }
}

func compare(
    _ key: String, to end: String = "", _ target: Compare.CompareTarget, _ result: Compare.CompareResult,
    _ operand: Compare.OneOf_TargetUnion?
) -> Compare {
    .with {
        $0.key = .init(bytes(key))
        $0.rangeEnd = .init(bytes(end))
        $0.target = target
        $0.result = result
        $0.targetUnion = operand
    }
}
