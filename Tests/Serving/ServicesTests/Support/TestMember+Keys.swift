import EtcdAPI
import FoundationEssentials
import SwiftProtobuf

func data(_ text: String) -> Data { Data(text.utf8) }
func text(_ data: Data) -> String { String(decoding: data, as: UTF8.self) }

extension TestMember {
    @discardableResult func put(_ key: String, _ value: String, lease: Int64 = 0) throws -> PutResponse {
        try call(
            .put,
            PutRequest.with {
                $0.key = data(key)
                $0.value = data(value)
                $0.lease = lease
            })
    }

    func get(_ key: String) throws -> RangeResponse {
        try call(.range, RangeRequest.with { $0.key = data(key) })
    }

    @discardableResult func delete(_ key: String) throws -> DeleteRangeResponse {
        try call(.deleteRange, DeleteRangeRequest.with { $0.key = data(key) })
    }
}
