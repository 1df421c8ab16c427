import EtcdAPI
import FoundationEssentials
import HTTP
import Scheduling
import Store
import SwiftProtobuf
import Testing

@testable import Services

@Suite struct `A nested Txn with thousands of Gets` {
    private func request(last key: String) -> TxnRequest {
        func nested(_ operations: [RequestOp]) -> RequestOp { .with { $0.requestTxn.success = operations } }
        func get(_ key: String) -> RequestOp { .with { $0.requestRange.key = Data(key.utf8) } }
        let part = nested(Array(repeating: get("a"), count: 50))
        return .with { $0.success = Array(repeating: part, count: 50) + [nested([nested([get(key)])])] }
    }

    @Test func `is only for a user who may read each key`() throws {
        let member = try TestMember.withAuthentication()
        let token = try member.login("u", "pw")
        func ask(_ key: String) throws -> TxnResponse {
            try member.call(.txn, request(last: key), token: token)
        }
        #expect(try ask("c").responses.count == 51)
        #expect(throws: TestMember.Failure(code: 7, text: "etcdserver: permission denied")) { try ask("z") }
        #expect(member.services.isDrained && member.scheduler.held.bytes == 0)
    }

    @Test func `is refused while the store is corrupt, as by etcd`() throws {
        let member = try TestMember()
        let alarm = AlarmRequest.with { ($0.action, $0.memberID, $0.alarm) = (.activate, 1, .corrupt) }
        try member.call(.alarm, alarm, as: AlarmResponse.self)
        #expect(throws: TestMember.Failure(code: 15, text: "etcdserver: corrupt cluster")) {
            try member.call(.txn, request(last: "a"), as: TxnResponse.self)
        }
    }
}
