import EtcdAPI
import FoundationEssentials
import HTTP
import Net
import SwiftProtobuf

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

/// Encodes spans as the request that `Protos/otlp.proto` describes.
enum ExportRequest {
    static let scope = "swift-etcd"

    private enum Flags {
        static let sampled: UInt32 = 1
        /// Whether the parent is of another process is known, and so it is.
        static let knowsRemote: UInt32 = 0x100
        static let isRemote: UInt32 = 0x200
    }

    static func encode(_ spans: [CallSpan], of resource: Resource) -> [UInt8] {
        var request = OTLPRequest()
        request.resourceSpans.resource.attributes = resource.attributes.sorted(by: <).map {
            attribute($0, .text($1))
        }
        request.resourceSpans.scopeSpans.scope.name = scope
        request.resourceSpans.scopeSpans.spans = spans.flatMap { call in
            [span(of: call)] + call.stages.map { span(of: $0, in: call, parent: call.span) }
        }
        return request.encoded
    }

    private static func span(of call: CallSpan) -> OTLPSpan {
        let name = String(call.path.dropFirst())
        let whole = CallSpan.Stage(name: name, span: call.span, began: call.began, ended: call.ended)
        var span = span(of: whole, in: call, parent: call.parent)
        span.kind = .server
        span.flags |= Flags.isRemote
        // These are of the semantic conventions that etcd 3.5.30 follows, and those of earlier releases.
        span.attributes = [
            attribute("rpc.method", .text(name)), attribute("rpc.system.name", .text("grpc")),
            attribute("rpc.response.status_code", .text(call.status.code.tracedName)),
            attribute("rpc.system", .text("grpc")),
            attribute("rpc.service", .text(String(name.prefix { $0 != "/" }))),
            attribute("rpc.grpc.status_code", .number(Int64(call.status.code.rawValue))),
        ]
        if let address = call.address, let host = address.host {
            span.attributes.append(attribute("server.address", .text(host)))
            span.attributes.append(attribute("server.port", .number(Int64(address.port))))
        }
        span.status = .with {
            if call.status.code.isFailure { ($0.code, $0.message) = (.error, call.status.message) }
        }
        return span
    }

    private static func span(of stage: CallSpan.Stage, in call: CallSpan, parent: UInt64) -> OTLPSpan {
        .with {
            ($0.traceID, $0.traceState) = (id(call.trace.high) + id(call.trace.low), Data(call.state))
            ($0.spanID, $0.parentSpanID) = (id(stage.span), parent == 0 ? Data() : id(parent))
            ($0.name, $0.startTime, $0.endTime) = (stage.name, stage.began, stage.ended)
            ($0.kind, $0.flags) = (.internal, Flags.sampled | Flags.knowsRemote)
        }
    }

    private static func attribute(_ key: String, _ value: OTLPAttribute.Value.OneOf_Kind) -> OTLPAttribute {
        .with { ($0.key, $0.value.kind) = (key, value) }
    }

    /// The eight bytes of an id, the highest first.
    private static func id(_ number: UInt64) -> Data {
        Data(stride(from: 56, through: 0, by: -8).map { UInt8(truncatingIfNeeded: number >> $0) })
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
