import Store
import Testing

@Suite struct `A release of etcd` {
    private func release(_ text: String) throws -> EtcdRelease {
        EtcdRelease(try #require(ClusterVersion(text)))
    }

    @Test(arguments: ["3.3.27": false, "3.4.0": true, "3.7.9": true, "3.8.0": false, "4.5.0": false])
    func `may be mixed from 3_4 to 3_7`(version: String, mayBeMixed: Bool) throws {
        #expect(try release(version).mayBeMixed == mayBeMixed)
    }

    @Test(arguments: [
        "3.4.23": 8, "3.4.45": 6, "3.5.9": 8, "3.5.30": 5, "3.5.33": 3, "3.6.8": 5, "3.6.14": 1, "3.7.0": 1,
        "3.7.1": 0,
    ])
    func `has the differences that its patch has not mended`(version: String, count: Int) throws {
        #expect(try release(version).knownDifferences.count == count)
    }
}
