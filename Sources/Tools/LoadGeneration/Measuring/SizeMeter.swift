import EtcdClient
import Net
import TLS

/// How large the servers were at one time of a run. Each size is that of the largest member.
package struct SizeSample {
    package enum Kind: String, CaseIterable {
        case resident, anonymous, database, inUse

        var title: String {
            switch self {
            case .resident: "resident memory"
            case .anonymous: "anonymous memory"
            case .database: "database file"
            case .inUse: "database in use"
            }
        }
    }

    /// Since the run began.
    package var seconds: Double
    /// Without the kinds that no member has told.
    package var bytes: [Kind: Int] = [:]
}

/// Samples the sizes of servers while a load runs: from their `/metrics`, and from /proc by their pids.
package final class SizeMeter {
    private static let metrics: [Substring: SizeSample.Kind] = [
        "process_resident_memory_bytes": .resident, "etcd_mvcc_db_total_size_in_bytes": .database,
        "etcd_mvcc_db_total_size_in_use_in_bytes": .inUse,
    ]

    private let session: LoadSession
    private let endpoints: [Endpoint]
    private let security: TLSContext?
    private let pids: [Int32]
    private let interval: Duration
    private let began = MonotonicTime.now()
    package private(set) var samples: [SizeSample] = []
    /// What the members say they are, such as `etcd 3.5.30`.
    package private(set) var versions: Set<String> = []

    /// `security` is for HTTP/1.1. A run of `duration` gets a sample each second, but at most 600.
    package init(
        _ session: LoadSession, _ endpoints: [Endpoint], security: TLSContext?, pids: [Int32],
        duration: Duration
    ) {
        self.session = session
        self.endpoints = endpoints
        self.security = security
        self.pids = pids
        interval = max(.seconds(1), duration / 600)
    }

    /// Takes a sample when it is time. Has to be called often, on the loop.
    package func tick() {
        let (passed, place) = (MonotonicTime.now() - began, samples.count)
        guard passed >= interval * place else { return }
        samples.append(SizeSample(seconds: passed / .seconds(1)))
        samples[place].bytes[.anonymous] = pids.compactMap { ProcessFigures(pid: $0)?.anonymousBytes }.max()
        for endpoint in endpoints {
            session.page("/metrics", of: endpoint, security: security) { [self] in read($0, into: place) }
        }
    }

    private func read(_ page: WebPage, into place: Int) {
        var version: String?
        defer { if let version { versions.insert(version) } }
        for line in page.body.split(separator: UInt8(ascii: "\n")) where line.count < 80 {
            let words = String(decoding: line, as: UTF8.self).split(separator: " ")
            if let parts = words.first?.split(separator: "\""), parts.count == 3 {
                // This server has both metrics.
                if parts[0] == "etcd_server_release{release=" { version = "swift-etcd \(parts[1])" }
                if parts[0] == "etcd_server_version{server_version=" {
                    version = version ?? "etcd \(parts[1])"
                }
            }
            guard words.count == 2, let kind = Self.metrics[words[0]],
                let value = Double(words[1]).flatMap({ Int(exactly: $0.rounded()) })
            else { continue }
            samples[place].bytes[kind] = max(samples[place].bytes[kind] ?? 0, value)
        }
    }
}
