import HTTP

/// In whose name the cluster is asked, and with which demand: what a call has in common with others that
/// may share an answer with it.
struct Caller: Hashable {
    /// As the client has sent it.
    private let token: [UInt8]?
    private let authorization: [UInt8]?
    /// A member without a leader is to refuse (`hasleader`).
    let requiresLeader: Bool

    /// The proxy itself.
    static let proxy = Caller(token: nil, authorization: nil, requiresLeader: false)

    /// What a server of clients has to keep of their calls.
    static let metadataKeys: [StaticString] = ["token", "authorization", "hasleader"]

    private init(token: [UInt8]?, authorization: [UInt8]?, requiresLeader: Bool) {
        self.token = token
        self.authorization = authorization
        self.requiresLeader = requiresLeader
    }

    init(_ call: GRPCCall) {
        self.init(
            token: call.metadata("token"), authorization: call.metadata("authorization"),
            requiresLeader: call.metadata("hasleader") == Array("true".utf8))
    }

    var metadata: [(name: String, value: String)] {
        var fields: [(name: String, value: String)] = []
        if let token { fields.append(("token", String(decoding: token, as: UTF8.self))) }
        if let authorization {
            fields.append(("authorization", String(decoding: authorization, as: UTF8.self)))
        }
        if requiresLeader { fields.append(("hasleader", "true")) }
        return fields
    }
}
