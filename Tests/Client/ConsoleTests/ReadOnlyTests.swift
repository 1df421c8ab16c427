import EtcdAPI
import Testing

@testable import Console

@Suite struct ReadOnlyTests {
    @Test func `no spelling of a path hides a change`() {
        let changes = Method.allCases.filter { $0.isAudited && $0 != .authenticate }
        for path in changes.flatMap(\.webPaths).map({ "/v3/" + $0 }) {
            for place in path.indices.dropFirst() {
                let escape = "%" + String(path.utf8[place], radix: 16)
                let spelled = String(path[..<place]) + escape + String(path[place...].dropFirst())
                #expect(ConsolePages.mayChange(at: spelled), "\(spelled)")
            }
        }
    }

    @Test(arguments: [
        "/v3/kv/put", "/v3beta/kv/txn", "/v3alpha/auth/enable", "/v3/lease/keepalive", "/ui/undo",
    ])
    func `these are refused`(path: String) { #expect(ConsolePages.mayChange(at: path)) }

    @Test(arguments: ["/v3/kv/range", "/%763/watch", "/v3/auth/authenticate", "/ui/plan", "/ui/", "/metrics"])
    func `these only read`(path: String) { #expect(!ConsolePages.mayChange(at: path)) }
}
