import HTTP
import Net
import Wire

/// Whose spans are exported.
package struct Resource: Sendable {
    fileprivate var attributes: [String: String]

    /// The name and the ID replace those among `attributes`, unless the ID is empty.
    package init(serviceName: String, instanceID: String, attributes: [String: String] = [:]) {
        self.attributes = attributes
        self.attributes["service.name"] = serviceName
        if !instanceID.isEmpty { self.attributes["service.instance.id"] = instanceID }
    }
}

/// An ExportTraceServiceRequest of OTLP 1: `opentelemetry/proto/collector/trace/v1/trace_service.proto` and
/// `opentelemetry/proto/trace/v1/trace.proto` have the numbers.
enum ExportRequest {
    static let scope = "swift-etcd"

    private enum Flags {
        static let sampled: UInt32 = 1
        /// Whether the parent is of another process is known, and so it is.
        static let knowsRemote: UInt32 = 0x100
        static let isRemote: UInt32 = 0x200
    }

    private enum Kind {
        static let `internal`: UInt64 = 1
        static let server: UInt64 = 2
    }

    static func encode(_ spans: [CallSpan], of resource: Resource) -> [UInt8] {
        var about: [UInt8] = []
        for (key, value) in resource.attributes.sorted(by: <) { about.appendAttribute(1, key, value) }
        var name: [UInt8] = []
        name.appendField(1, text: scope)
        var group: [UInt8] = []
        group.appendField(1, always: name)
        for span in spans {
            group.appendField(2, always: encode(span))
            for stage in span.stages { group.appendField(2, always: encode(stage, of: span)) }
        }
        var resourceSpans: [UInt8] = []
        resourceSpans.appendField(1, always: about)
        resourceSpans.appendField(2, always: group)
        var request: [UInt8] = []
        request.appendField(1, always: resourceSpans)
        return request
    }

    private static func encode(_ span: CallSpan) -> [UInt8] {
        let name = String(span.path.dropFirst())
        let service = String(name.prefix { $0 != "/" })
        var bytes: [UInt8] = []
        bytes.appendIDs(span.trace, span.span, parent: span.parent)
        if !span.state.isEmpty { bytes.appendField(3, always: span.state) }
        bytes.appendField(5, text: name)
        bytes.appendField(6, always: Kind.server)
        bytes.appendTimes(span.began, span.ended)
        // These are of the semantic conventions that etcd 3.5.30 follows, and those of earlier releases.
        bytes.appendAttribute(9, "rpc.method", name)
        bytes.appendAttribute(9, "rpc.system.name", "grpc")
        bytes.appendAttribute(9, "rpc.response.status_code", span.status.code.tracedName)
        bytes.appendAttribute(9, "rpc.system", "grpc")
        bytes.appendAttribute(9, "rpc.service", service)
        bytes.appendAttribute(9, "rpc.grpc.status_code", Int(span.status.code.rawValue))
        if let address = span.address, let host = address.host {
            bytes.appendAttribute(9, "server.address", host)
            bytes.appendAttribute(9, "server.port", address.port)
        }
        var status: [UInt8] = []
        if span.status.code.isFailure {
            status.appendField(2, text: span.status.message)
            status.appendField(3, always: 2)  // STATUS_CODE_ERROR
        }
        bytes.appendField(15, always: status)
        bytes.appendFixed32(16, Flags.sampled | Flags.knowsRemote | Flags.isRemote)
        return bytes
    }

    private static func encode(_ stage: CallSpan.Stage, of span: CallSpan) -> [UInt8] {
        var bytes: [UInt8] = []
        bytes.appendIDs(span.trace, stage.span, parent: span.span)
        if !span.state.isEmpty { bytes.appendField(3, always: span.state) }
        bytes.appendField(5, text: stage.name)
        bytes.appendField(6, always: Kind.internal)
        bytes.appendTimes(stage.began, stage.ended)
        bytes.appendFixed32(16, Flags.sampled | Flags.knowsRemote)
        return bytes
    }
}

extension GRPCCode {
    /// As gRPC's specification spells it: `INVALID_ARGUMENT`.
    fileprivate var tracedName: String {
        if self == .ok { return "OK" }
        return "\(self)".reduce(into: "") { name, letter in
            if letter.isUppercase { name += "_" }
            name += letter.uppercased()
        }
    }

    /// Whether the server is to blame, as OpenTelemetry's conventions for gRPC see it.
    fileprivate var isFailure: Bool {
        switch self {
        case .unknown, .deadlineExceeded, .unimplemented, .internal, .unavailable, .dataLoss: true
        default: false
        }
    }
}

extension [UInt8] {
    fileprivate mutating func appendField(_ number: Int, text: String) {
        if !text.isEmpty { appendField(number, always: [UInt8](text.utf8)) }
    }

    fileprivate mutating func appendAttribute(_ number: Int, _ key: String, _ text: String) {
        var value: [UInt8] = []
        value.appendField(1, always: [UInt8](text.utf8))
        appendAttribute(number, key, value: value)
    }

    fileprivate mutating func appendAttribute(_ number: Int, _ key: String, _ value: Int) {
        var bytes: [UInt8] = []
        bytes.appendField(3, always: UInt64(bitPattern: Int64(value)))
        appendAttribute(number, key, value: bytes)
    }

    private mutating func appendAttribute(_ number: Int, _ key: String, value: [UInt8]) {
        var pair: [UInt8] = []
        pair.appendField(1, text: key)
        pair.appendField(2, always: value)
        appendField(number, always: pair)
    }

    fileprivate mutating func appendIDs(_ trace: TraceID, _ span: UInt64, parent: UInt64) {
        appendField(1, always: Self(bigEndian: trace.high) + Self(bigEndian: trace.low))
        appendField(2, always: Self(bigEndian: span))
        if parent != 0 { appendField(4, always: Self(bigEndian: parent)) }
    }

    private init(bigEndian value: UInt64) {
        self = stride(from: 56, through: 0, by: -8).map { UInt8(truncatingIfNeeded: value >> $0) }
    }

    fileprivate mutating func appendTimes(_ began: UInt64, _ ended: UInt64) {
        appendFixed64(7, began)
        appendFixed64(8, ended)
    }

    private mutating func appendFixed64(_ number: Int, _ value: UInt64) {
        appendVarint(UInt64(number) << 3 | 1)
        for shift in stride(from: 0, to: 64, by: 8) { append(UInt8(truncatingIfNeeded: value >> shift)) }
    }

    fileprivate mutating func appendFixed32(_ number: Int, _ value: UInt32) {
        appendVarint(UInt64(number) << 3 | 5)
        for shift in stride(from: 0, to: 32, by: 8) { append(UInt8(truncatingIfNeeded: value >> shift)) }
    }
}
