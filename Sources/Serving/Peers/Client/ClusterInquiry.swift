import HTTP
import Net
import Store
import TLS

/// Asks the members of a running cluster when a member starts, before any of its threads run. It blocks the
/// calling thread.
package enum ClusterInquiry {
    /// What one member says of its cluster.
    package struct View: Equatable, Sendable {
        package var clusterID: UInt64
        package var members: [ClusterMember]
    }

    /// The versions one member tells.
    package struct Versions: Equatable, Sendable {
        package var server: String
        /// `not_decided` before the cluster has one.
        package var cluster: String
        /// False for this server. Its releases that were 3.5 cannot be told from etcd.
        package var isEtcd = true
    }

    /// Asks all URLs for `/version` at once. Those that do not answer within `timeout` are left out.
    package static func versions(
        of urls: [String], security: TLSIdentity? = nil, timeout: Duration = .seconds(10)
    ) -> [String: Versions] {
        ask("GET", "/version", of: urls, security: security, timeout: timeout).compactMapValues { result in
            (try? result.get()).flatMap(Versions.init)
        }
    }

    /// Asks every URL at once, on an event loop of its own. If there are no descriptors for a loop, there are
    /// no answers.
    package static func ask(
        _ method: String, _ path: String, of urls: [String], headers: [WebHeader] = [], body: [UInt8] = [],
        security: TLSIdentity?, timeout: Duration
    ) -> [String: Result<WebResponse, PeerRequestError>] {
        var answers: [String: Result<WebResponse, PeerRequestError>] = [:]
        do throws(NetError) {
            let loop = try EventLoop(doorbell: try Doorbell())
            let budget = ConnectionBudget(limit: max(1, 2 * urls.count))
            let dialer = PeerDialer(
                loop: loop, connector: Connector(loop: loop, budget: budget), security: security)
            let client = PeerClient(loop: loop, dialer: dialer)
            let asked = Set(urls)
            for url in asked {
                client.request(method, url: url, path: path, headers: headers, body: body, timeout: timeout) {
                    answers[url] = $0
                }
            }
            while answers.count < asked.count { loop.runPass() }
            client.close()
        } catch {
            for url in urls { answers[url] = .failure(.net(error)) }
        }
        return answers
    }
}

extension ClusterInquiry.View {
    /// Reads the answer to `GET /members`.
    package init?(_ answer: WebResponse) {
        guard answer.status == 200, let id = answer.headers.first(where: { $0.isNamed("X-Etcd-Cluster-Id") }),
            let clusterID = UInt64(id.value, radix: 16),
            let members = ClusterMember.list(parsing: answer.body)
        else { return nil }
        self.init(clusterID: clusterID, members: members)
    }
}

extension ClusterInquiry.Versions {
    /// Reads the answer to `GET /version`.
    package init?(_ answer: WebResponse) {
        guard answer.status == 200, let server = Self.text("etcdserver", in: answer.body) else { return nil }
        self.init(
            server: server, cluster: Self.text("etcdcluster", in: answer.body) ?? "",
            isEtcd: !answer.headers.contains { $0.isNamed(PeerHeaders.programVersion) })
    }

    /// The value of a text field in flat JSON; versions have nothing to escape.
    private static func text(_ name: String, in body: [UInt8]) -> String? {
        let parts = String(decoding: body, as: UTF8.self).split(separator: "\"").map(String.init)
        guard let place = parts.firstIndex(of: name), place + 2 < parts.count,
            parts[place + 1].allSatisfy({ $0 == ":" || $0 == " " })
        else { return nil }
        return parts[place + 2]
    }
}
