import EtcdAPI
import Testing

@testable import Doctor

@Suite struct OverloadFindingTests {
    @Test(arguments: [("0.2", false), ("0.5", true)])
    func `doctor warns of writes that were slowed for more than a burst`(ratio: String, warns: Bool) {
        var examination = Examination(member: EtcdAPI.Member(), endpoint: "http://127.0.0.1:2379")
        examination.metrics = Metrics("etcd_disk_writes_slowed_ratio \(ratio)\n")
        let findings = examination.findings(leader: nil, SuggestedCommand(endpoints: nil))
        #expect(findings.count == (warns ? 1 : 0))
        #expect(findings.allSatisfy { $0.text.hasSuffix("slowed them down for 50 % of the last minute") })
    }

    @Test(arguments: [(900, 1), (300, 0)])
    func `memory goes by the real file`(fileSize: Int, findingCount: Int) {
        var examination = Examination(member: EtcdAPI.Member(), endpoint: "http://127.0.0.1:2379")
        examination.metrics = Metrics(
            """
            etcd_mvcc_db_total_size_in_bytes 900
            etcd_mvcc_db_total_size_in_use_in_bytes 800
            etcd_mvcc_db_file_size_in_bytes \(fileSize)
            etcd_disk_backend_memory_room_bytes 500

            """)
        let findings = examination.findings(leader: nil, SuggestedCommand(endpoints: nil))
        #expect(findings.count == findingCount)
    }
}
