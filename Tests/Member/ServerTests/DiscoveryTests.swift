import DaemonConfiguration
import Logging
import Net
import Recovery
import Testing

@testable import Server

@Suite struct `The founders in a domain` {
    private func discovery(
        _ advertised: String, _ records: [String: [ServiceRecord]], suffix: String = ""
    ) throws -> ServiceDiscovery {
        ServiceDiscovery(
            domain: "d.test", suffix: suffix, name: "me", advertised: try ListenURL.list(advertised),
            logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }, find: { records[$0] ?? [] })
    }

    private func resolve(_ host: String) -> [String] {
        ["a.d.test": ["10.0.0.1"], "b.d.test": ["10.0.0.2"]][host] ?? []
    }

    @Test func `are numbered, but for this member`() throws {
        let records = [
            "_etcd-server._tcp.d.test": [
                ServiceRecord(target: "a.d.test", port: 2380), ServiceRecord(target: "b.d.test", port: 2380),
                ServiceRecord(target: "b.d.test", port: 2390),
            ]
        ]
        let found = try discovery("http://10.0.0.2:2380", records).initialCluster(resolve: resolve)
        #expect(found == "0=http://a.d.test:2380,me=http://b.d.test:2380,1=http://b.d.test:2390")
    }

    @Test func `speak TLS where their service says so`() throws {
        let record = ServiceRecord(target: "a.d.test", port: 2380)
        let records = [
            "_etcd-server-ssl-one._tcp.d.test": [record], "_etcd-server-one._tcp.d.test": [record],
        ]
        let found = try discovery("https://a.d.test:2380", records, suffix: "one").initialCluster(
            resolve: resolve)
        #expect(found == "me=https://a.d.test:2380")
    }

    @Test func `have a URL of each service if this member has`() throws {
        func both(_ port: UInt16) -> [ServiceRecord] {
            ["a.d.test", "b.d.test"].map { ServiceRecord(target: $0, port: port) }
        }
        let records = ["_etcd-server-ssl._tcp.d.test": both(1), "_etcd-server._tcp.d.test": both(2)]
        let found = try discovery("https://10.0.0.1:1,http://10.0.0.1:2", records).initialCluster(
            resolve: resolve)
        #expect(
            found == "me=https://a.d.test:1,0=https://b.d.test:1,me=http://a.d.test:2,0=http://b.d.test:2")
    }

    @Test func `must be there`() throws {
        let empty = try discovery("http://10.0.0.2:2380", [:])
        #expect(throws: BootError.self) { try empty.initialCluster(resolve: resolve) }
        var silent = empty
        silent.find = { _ in nil }
        #expect(
            throws: BootError.cluster(
                "--discovery-srv: no name server answered for _etcd-server-ssl._tcp.d.test")
        ) { try silent.initialCluster(resolve: resolve) }
    }
}
