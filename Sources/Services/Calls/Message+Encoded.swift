import EtcdAPI
import HTTP
import SwiftProtobuf

/// Calls that are rare are written with the generated messages; the frequent ones by hand.
extension SwiftProtobuf.Message {
    package var encoded: [UInt8] {
        guard let bytes: [UInt8] = try? serializedBytes() else {
            fatalError("A message of the server is larger than protobuf allows.")
        }
        return bytes
    }
}

extension Responder {
    /// Answers a unary call with this member's header and `body`, whose own header is not set.
    func respond(_ call: GRPCCall, _ method: Method, revision: Int64, _ body: some SwiftProtobuf.Message) {
        respond(call, method, responses.begin(revision: revision) + body.encoded)
    }
}
