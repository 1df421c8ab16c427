import EtcdAPI
import HTTP
import SwiftProtobuf

extension Responder {
    /// Answers a unary call with this member's header and `body`, whose own header is not set.
    func respond(_ call: GRPCCall, _ method: Method, revision: Int64, _ body: some SwiftProtobuf.Message) {
        respond(call, method, responses.begin(revision: revision) + body.encoded)
    }
}
