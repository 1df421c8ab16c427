import Store
import Testing

@Suite struct `A release of etcd` {
    private func release(_ text: String) throws -> EtcdRelease {
        EtcdRelease(try #require(ClusterVersion(text)))
    }

    @Test(arguments: ["3.0.17": false, "3.1.0": true, "3.7.9": true, "3.8.0": false, "4.5.0": false])
    func `may be mixed from 3_1 to 3_7`(version: String, mayBeMixed: Bool) throws {
        #expect(try release(version).mayBeMixed == mayBeMixed)
    }

    @Test(arguments: [
        "3.4.23": 10, "3.4.45": 8, "3.5.9": 10, "3.5.30": 7, "3.5.33": 5, "3.6.8": 7, "3.6.14": 3, "3.7.0": 3,
        "3.7.1": 2, "3.5.35": 5, "3.5.36": 4,
    ])
    func `has the differences that its patch has not mended`(version: String, count: Int) throws {
        #expect(try release(version).knownDifferences.count == count)
    }

    @Test func `has differences whose numbers in the log never change`() {
        let listed: [EtcdDifference] = [
            .keepingPut, .heldRole, .openEndedPermission, .nestedTransaction, .wideComparison,
            .missingOperand,
            .corruptAlarm, .noPassword, .failingRange, .reversedRange, .keepingDeletedKey,
        ]
        #expect(listed.map(\.rawValue) == [0, 1, 2, 5, 6, 7, 9, 11, 13, 22, 23])
    }
}
