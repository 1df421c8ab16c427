import EtcdAPI
import SwiftProtobuf
import Testing

@testable import Services

@Suite struct AuditedRequestTests {
    private func request(_ method: EtcdAPI.Method, _ message: some SwiftProtobuf.Message) throws
        -> AuditedRequest
    {
        AuditedRequest(method: method, request: try message.serializedBytes(), address: "")
    }

    private func put(_ key: String) -> RequestOp {
        RequestOp.with { $0.requestPut = PutRequest.with { $0.key = data(key) } }
    }

    private func key(_ text: String, _ end: String = "") -> AuditedRequest.Change {
        .key(Array(text.utf8), Array(end.utf8))
    }

    @Test func `of a transaction only the branch that was taken is told, nested ones included`() throws {
        let nested = TxnRequest.with {
            $0.success = [put("inner yes")]
            $0.failure = [put("inner no")]
        }
        let transaction = try request(
            .txn,
            TxnRequest.with {
                $0.success = [put("yes"), RequestOp.with { $0.requestTxn = nested }]
                $0.failure = [
                    RequestOp.with {
                        $0.requestDeleteRange = DeleteRangeRequest.with {
                            $0.key = data("a")
                            $0.rangeEnd = data("b")
                        }
                    }
                ]
            })
        let taken = TxnResponse.with {
            $0.header.revision = 7
            $0.succeeded = true
            $0.responses = [ResponseOp(), ResponseOp.with { $0.responseTxn = TxnResponse() }]
        }
        let answer: [UInt8] = try taken.serializedBytes()
        #expect(transaction.changes(answer: answer) == [key("yes"), key("inner no")])
        #expect(AuditedRequest.revision(of: answer) == 7)
        let refused: [UInt8] = try TxnResponse().serializedBytes()
        #expect(transaction.changes(answer: refused) == [key("a", "b")])
        #expect(
            transaction.changes(answer: nil)
                == [key("yes"), key("inner yes"), key("inner no"), key("a", "b")])
    }

    @Test func `a password is never among what is told`() throws {
        for method in [EtcdAPI.Method.userAdd, .userChangePassword, .authenticate] {
            let request = try request(
                method,
                AuthenticateRequest.with {
                    $0.name = "me"
                    $0.password = "secret"
                })
            #expect(request.changes(answer: nil) == [.init(fields: [("name", Array("me".utf8))])])
        }
    }

    @Test func `keys that are no text stay readable`() {
        #expect(AuditTrail.text(Array("config/ä b".utf8)) == "config/ä b")
        #expect(AuditTrail.text([0, 0x61, 0xff, 0x0a]) == #"\x00a\xff\n"#)
    }
}
