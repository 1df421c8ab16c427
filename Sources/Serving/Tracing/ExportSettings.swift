import GoFlags
import TLS
import Wire

/// What the variables `OTEL_*` say about the export, as OpenTelemetry's Go library reads them in etcd.
///
/// The variables for the collector's address, the service name and the sampler have no effect in etcd,
/// because its flags always replace them. A value that cannot be read leaves the default.
package struct ExportSettings: Sendable {
    /// Sent with each request. They often hold a key, and are never logged.
    var headers: [String: String] = [:]
    /// Of the resource.
    package var attributes: [String: String] = [:]
    /// Nil: the collector is spoken to without TLS.
    var security: TLSSettings?
    var timeout: Duration = .seconds(10)
    /// Spans wait so long at most, while the collector takes them.
    var interval: Duration = .seconds(1)
    /// The number of calls that may wait.
    var capacity = 2048
    /// The number of calls in one request.
    var batchMax = 512

    /// Headers that belong to HTTP/2 and gRPC themselves.
    private static let reserved: Set<String> = ["content-type", "te", "host", "connection", "user-agent"]

    package init(environment: (String) -> String? = { _ in nil }) {
        func variable(_ name: String) -> String? {
            environment("OTEL_" + name).map(GoValue.trimmed).flatMap { $0.isEmpty ? nil : $0 }
        }
        func exporter(_ name: String) -> String? {
            variable("EXPORTER_OTLP_TRACES_" + name) ?? variable("EXPORTER_OTLP_" + name)
        }
        func positive(_ text: String?) -> Int? {
            text.flatMap { Int32($0) }.flatMap { $0 > 0 ? Int($0) : nil }
        }

        for (key, value) in Self.pairs(variable("RESOURCE_ATTRIBUTES")) {
            attributes[key] = percentDecoded(value.utf8).map { String(decoding: $0, as: UTF8.self) } ?? value
        }
        for (name, value) in Self.pairs(exporter("HEADERS")) { addHeader(name.lowercased(), value) }
        let (certificate, key) = (exporter("CLIENT_CERTIFICATE"), exporter("CLIENT_KEY"))
        let hasIdentity = certificate != nil && key != nil
        if hasIdentity || exporter("CERTIFICATE") != nil {
            security = TLSSettings(
                certificateFile: hasIdentity ? certificate : nil, keyFile: hasIdentity ? key : nil,
                peer: .signed(by: exporter("CERTIFICATE")), protocols: ["h2"])
        }
        if let time = positive(exporter("TIMEOUT")) { timeout = .milliseconds(time) }
        if let time = positive(variable("BSP_SCHEDULE_DELAY")) { interval = .milliseconds(time) }
        capacity = positive(variable("BSP_MAX_QUEUE_SIZE")) ?? capacity
        batchMax = min(capacity, positive(variable("BSP_MAX_EXPORT_BATCH_SIZE")) ?? batchMax)
    }

    /// Keeps a header that gRPC can carry. The value of a name that ends in `-bin` is sent in base64.
    private mutating func addHeader(_ name: String, _ escaped: String) {
        guard name.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || "-_.".contains($0)) }),
            !Self.reserved.contains(name), !name.hasPrefix("grpc-"), let bytes = percentDecoded(escaped.utf8)
        else { return }
        let value = GoValue.trimmed(String(decoding: bytes, as: UTF8.self))
        if name.hasSuffix("-bin") {
            headers[name] = Base64.text(bytes)
        } else if value.utf8.allSatisfy({ (0x20...0x7e).contains($0) }) {
            headers[name] = value
        }
    }

    /// The pairs of `key=value,key=value`, without the spaces around keys and values.
    private static func pairs(_ text: String?) -> [(key: String, value: String)] {
        (text ?? "").split(separator: ",").compactMap { pair in
            let parts = pair.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
                .map { GoValue.trimmed(String($0)) }
            return parts.count == 2 && !parts[0].isEmpty ? (parts[0], parts[1]) : nil
        }
    }
}
