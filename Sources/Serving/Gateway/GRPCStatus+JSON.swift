import HTTP
import Wire

/// How the gateway tells errors. Both generations of etcd's gateway are read by clients: 3.5 up to its early
/// releases sent `error` beside `code` and `message`, later ones only these two.
extension GRPCStatus {
    /// Source: grpc-gateway runtime/errors.go.
    var httpStatus: Int {
        switch code {
        case .ok: 200
        case .cancelled: 499
        case .invalidArgument, .failedPrecondition, .outOfRange: 400
        case .unauthenticated: 401
        case .permissionDenied: 403
        case .notFound: 404
        case .alreadyExists, .aborted: 409
        case .resourceExhausted: 429
        case .unknown, .internal, .dataLoss: 500
        case .unimplemented: 501
        case .unavailable: 503
        case .deadlineExceeded: 504
        }
    }

    /// `{"error":"…","code":3,"message":"…"}`
    var json: [UInt8] {
        JSONWriter.object(.short) { json in
            json.text("error", message)
            json.number("code", code.rawValue)
            json.text("message", message)
        }.bytes
    }

    /// The last line of a stream: `{"error":{"grpc_code":14,"http_code":503,"message":"…",…,"code":14}}`
    var jsonLine: [UInt8] {
        JSONWriter.object(.short) { json in
            json.object("error") { json in
                json.number("grpc_code", code.rawValue)
                json.number("http_code", httpStatus)
                json.text("message", message)
                json.text("http_status", WebResponse.reason(httpStatus))
                json.number("code", code.rawValue)
            }
        }.bytes + "\n".utf8
    }
}
