import Synchronization
import Testing

@testable import Store

@Test func `a sharded dictionary holds what a dictionary holds`() {
    var (sharded, plain) = (ShardedDictionary<Int, Int>(), [Int: Int]())
    for step in 0..<5000 {
        let key = step * step % 1009
        if step % 3 == 0 {
            #expect(sharded.removeValue(forKey: key) == plain.removeValue(forKey: key))
        } else {
            sharded[key] = step
            plain[key] = step
        }
        #expect(sharded.count == plain.count)
    }
    #expect(Dictionary(uniqueKeysWithValues: sharded.map { ($0.key, $0.value) }) == plain)
}

@Suite struct `The keys of a lease, against permissions with a gap` {
    private let lessor = Lessor(minimumTTL: 2)
    private let allowed = KeyIntervals(
        merging: [KeyInterval(key: [1], rangeEnd: [2]), KeyInterval(key: [8], rangeEnd: [9])])

    init() throws {
        _ = try lessor.grant(id: 1, ttl: 10, at: .zero)
        attach([1])
        attach([8])
    }

    private func attach(_ key: [UInt8]) { unsafe lessor.attach(key.span.bytes, to: 1) }

    private var known: Bool? { lessor.attached.withLock { $0.leases[1]?.isKnownToLie(within: allowed) } }

    @Test func `are looked at once, however many follow`() {
        #expect(known == nil && lessor.areKeys(of: 1, within: allowed))
        attach([8, 1])
        #expect(known == true)
    }

    @Test func `are refused from the moment that one lies in the gap, until it has gone`() {
        #expect(lessor.areKeys(of: 1, within: allowed))
        attach([5])
        #expect(!lessor.areKeys(of: 1, within: allowed) && known == false)
        lessor.detach([5])
        #expect(lessor.areKeys(of: 1, within: allowed))
    }
}
