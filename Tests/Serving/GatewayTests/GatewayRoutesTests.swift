import EtcdAPI
import HTTP
import Testing

@testable import Gateway

@Suite struct `Paths of the gateway` {
    private let routes = GatewayRoutes(GRPCRoutes(Schema.methods.map(\.path)))

    @Test func `are those of etcd, and two for the usage`() {
        #expect(routes.paths.count == 51 + 2)
        #expect(routes.find("/v3/kv/lease/revoke")?.method.path == "/etcdserverpb.Lease/LeaseRevoke")
    }

    @Test func `lead to every call of the protos, with its kind`() {
        let calls = EtcdAPI.Method.allCases.filter { $0.service != .health }
        #expect(Set(calls.map(\.path)) == Set(Schema.methods.map(\.path)))
        for schema in Schema.methods {
            let kind: EtcdAPI.Method.Kind =
                switch schema.kind {
                case .unary: .unary
                case .serverStream: .serverStream
                case .bidirectional: .bidirectionalStream
                }
            #expect(calls.first { $0.path == schema.path }?.kind == kind, "\(schema.path)")
        }
        // RangeStream has no path in etcd's protos.
        #expect(calls.filter { $0.webPaths.isEmpty } == [.rangeStream])
    }

    @Test func `are found as old clients ask, and with percent signs`() {
        for path in ["/v3beta/kv/put", "/v3alpha/kv/put", "/v3/kv%2Fput"] {
            #expect(routes.find(path)?.method.path == "/etcdserverpb.KV/Put", "\(path)")
        }
        #expect(routes.find("/v3/kv/nothing") == nil)
        #expect(routes.find("/v3/kv/put/") == nil)
    }
}
