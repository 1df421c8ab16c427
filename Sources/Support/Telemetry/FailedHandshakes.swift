import Synchronization

/// Counts the TLS handshakes that have failed at the client ports, and remembers who has tried lately.
///
/// Such a client makes no call, so nothing else shows that it is locked out.
package final class FailedHandshakes: Sendable {
    /// The raw value is the label of the metric.
    package enum Cause: String, Sendable {
        /// The member has refused the certificate of the client.
        case clientCertificate = "client_certificate"
        /// The client has refused that of the member.
        case memberCertificate = "member_certificate"
        case noCertificate = "no_certificate"
        /// Only one side speaks TLS.
        case scheme
        /// They have no version or cipher in common, or the member has too many handshakes.
        case negotiation
        /// The client has left, or fallen silent.
        case unfinished
    }

    package struct Row: Sendable {
        package let host: String
        package let cause: Cause
        package var error = ""
        package var count: Int64 = 0
        /// In nanoseconds of the monotonic clock, as all times here.
        package var last: Int64 = 0
    }

    /// A row goes after this time without a failure. Clients of gRPC try again within two minutes.
    private static let memory: Int64 = 180_000_000_000
    /// Further hosts are only counted.
    private static let rowsMax = 256

    private let total: Labelled<Counter>
    private let rows = Mutex<[Row]>([])

    init(_ registry: MetricsRegistry) {
        total = registry.counters(
            "etcd_server_failed_handshakes_total", "TLS handshakes of clients that have failed.", "cause")
    }

    package func add(_ cause: Cause, of host: String, _ error: String, at now: Int64) {
        total.with(cause.rawValue).add()
        rows.withLock { rows in
            rows.removeAll { now - $0.last > Self.memory }
            let place = rows.firstIndex { $0.cause == cause && $0.host == host } ?? rows.count
            if place == Self.rowsMax { return }
            if place == rows.count { rows.append(Row(host: host, cause: cause)) }
            (rows[place].error, rows[place].last) = (String(error.prefix(300)), now)
            rows[place].count += 1
        }
    }

    /// The most frequent first.
    package func recent(at now: Int64) -> [Row] {
        rows.withLock { $0.filter { now - $0.last <= Self.memory } }.sorted { $0.count > $1.count }
    }
}
