import Backend
import MVCC
import Testing

@testable import Store

/// Has only the records of its last read, or none.
private final class ShortMemory: RecordCache {
    let isCold = true
    var keepsRecords = true
    private(set) var readCount = 0
    private(set) var everRead: Set<Revision> = []
    private var present: Set<Revision> = []
    private var missing: Set<Revision> = []

    func sample(_ record: Revision) {}
    func reach(from: Revision, through: Revision) -> ClosedRange<Revision>? { nil }
    func forgetMissing() { missing = [] }

    func holds(_ records: [Revision]) -> Bool {
        missing.formUnion(records)
        return present.isSuperset(of: records)
    }

    func readMissing() -> DiskRead? {
        if keepsRecords { present = missing }
        everRead.formUnion(missing)
        readCount += 1
        return nil
    }
}

@Suite struct ColdReadTests {
    private let memory = ShortMemory()

    /// Lists so many keys for a client that takes whatever is ready, and expects the usual response.
    private func list(keys: Int) throws {
        let machine = try Machine()
        for number in 0..<keys { try machine.put("k\(number)", String(repeating: "v", count: 500)) }
        (machine.limits.portionWork, machine.limits.copiedBytesMax) = (2, 1 << 20)
        let (query, reader) = (
            RangeQuery(key: [0], rangeEnd: [0]), machine.keyspace.makeReader(cache: memory)
        )
        let answer = try AnswerReader(query, ReadContext(reader, limits: machine.limits)) { _ in [] }
        var (wait, message) = (DiskWait(), [UInt8]())
        while answer.canAdvance {
            _ = try wait.attempt(through: reader) { () throws(MVCCError) in try answer.advance(workMax: .max)
            }
            if answer.readyBytes > 0 { message += try answer.drain() }
        }
        #expect(try message == machine.drain(AnswerReader(query, machine.reads) { _ in [] }))
    }

    @Test func `a long list has every record read for it, however often it has to wait`() throws {
        try list(keys: 400)
        #expect(memory.everRead.count == 400)
        #expect(memory.readCount > 32)
    }

    @Test func `a read ends although its records are gone again each time`() throws {
        memory.keepsRecords = false
        try list(keys: 1)
        #expect(memory.readCount == 32)
    }
}
