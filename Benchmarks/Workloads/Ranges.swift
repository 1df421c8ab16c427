import EtcdAPI
import MVCC
import Raft
import Store

extension Workload {
    /// A query answered with the bytes of its RangeResponse, from the database: copied, as Services does with
    /// small answers, or pulled in pieces, as it does with large ones.
    static var ranges: [Workload] {
        [
            Workload("range.1") { try RangeOperation(keys: 1) },
            Workload("range.1000", operations: 100) { try RangeOperation(keys: 1000) },
        ]
    }
}

private final class RangeOperation: Operation {
    private static let stored = 10_000
    private let store: LocalStore
    private let reader: KeyspaceReader
    private let context: ReadContext
    private let keys: Int
    private let identity = [UInt8].responseIdentity(
        clusterID: LocalStore.clusterID, memberID: LocalStore.member.rawValue)
    private var query: RangeQuery
    private var number = 0
    private var buffer = [UInt8](repeating: 0, count: 256 << 10)

    init(keys: Int) throws {
        store = try LocalStore(keys: Self.stored)
        reader = store.keyspace.makeReader()
        context = ReadContext(reader)
        self.keys = keys
        query = RangeQuery(key: Sample.key(0), rangeEnd: keys > 1 ? Sample.key(keys) : [])
    }

    func run(_ count: Int) throws {
        for _ in 0..<count {
            number = (number + 7001) % (Self.stored - keys)
            query.key.write(number, at: Sample.prefix.count)
            if keys > 1 { query.rangeEnd.write(number + keys, at: Sample.prefix.count) }
            let direct = try context.answerDirectly(query) { header(revision: $0, reserving: $1) }
            let pairs = try direct?.pairs ?? pull()
            precondition(pairs == keys, "all of them are there")
        }
    }

    private func header(revision: Int64, reserving size: Int) -> [UInt8] {
        var message: [UInt8] = []
        message.reserveCapacity(48 + size)
        message.appendResponseHeader(identity: identity, revision: revision, raftTerm: 2)
        return message
    }

    /// Returns the number of pairs.
    private func pull() throws -> Int {
        let answer = try AnswerReader(query, context) { header(revision: $0, reserving: 0) }
        while answer.canAdvance { _ = try answer.advance(workMax: .max) }
        precondition(answer.readyBytes == answer.messageSize, "one walk is enough")
        while answer.readyBytes > 0 {
            _ = try unsafe buffer.withUnsafeMutableBytes { try unsafe answer.drain(into: $0) }
        }
        reader.closeView()
        return answer.pairCount
    }
}
