import EtcdAPI
import HTTP

/// Which rpc each path of the gateway is, by the table of `Method`.
struct GatewayRoutes {
    /// One rpc by its place in the services' routes, with the messages of both sides.
    final class Route {
        let method: Schema.Method
        let route: Int
        let request: Schema.Message
        let response: Schema.Message

        init(_ method: Schema.Method, route: Int, waitsForOthers: Bool) {
            self.method = method
            self.route = route
            self.waitsForOthers = waitsForOthers
            request = Schema.messages[method.request]
            response = Schema.messages[method.response]
        }

        /// Its answer may take as long as some other client likes: it ends when its own client does.
        let waitsForOthers: Bool
    }

    /// What older clients say for `/v3/`.
    private static let olderPrefixes = ["/v3beta/", "/v3alpha/"]

    private let routes: [String: Route]

    init(_ paths: GRPCRoutes) {
        let schemas = Dictionary(uniqueKeysWithValues: Schema.methods.map { ($0.path, $0) })
        var routes: [String: Route] = [:]
        for method in Method.allCases {
            guard let schema = schemas[method.path], let place = paths.find(method.path) else { continue }
            let route = Route(schema, route: place, waitsForOthers: method.waitsForOthers)
            for path in method.webPaths { routes["/v3/" + path] = route }
        }
        self.routes = routes
    }

    /// Paths, without a query, in the order of the alphabet.
    var paths: [String] { routes.keys.sorted() }

    func find(_ path: String) -> Route? { routes[path] ?? routes[Self.current(path)] }

    /// The path below `/v3/`, and without percent signs.
    fileprivate static func current(_ path: String) -> String {
        var path = path
        for prefix in olderPrefixes where path.hasPrefix(prefix) {
            path = "/v3/" + path.dropFirst(prefix.count)
        }
        return path.contains("%") ? decoded(path) : path
    }

    private static func decoded(_ path: String) -> String {
        var plain: [UInt8] = []
        var rest = Array(path.utf8)[...]
        while let byte = rest.popFirst() {
            if byte == UInt8(ascii: "%"), rest.count >= 2,
                let value = UInt8(String(decoding: rest.prefix(2), as: UTF8.self), radix: 16)
            {
                plain.append(value)
                rest = rest.dropFirst(2)
            } else {
                plain.append(byte)
            }
        }
        return String(decoding: plain, as: UTF8.self)
    }
}

extension Gateway {
    private static let methods = Dictionary(
        uniqueKeysWithValues: Method.allCases.flatMap { method in
            method.webPaths.map { ("/v3/" + $0, method) }
        })

    /// The call that a request for this path makes, however the path is spelled.
    package static func method(at path: String) -> Method? { methods[GatewayRoutes.current(path)] }
}
