/// The headers by which a browser learns that its page may read the answers of the client port (CORS).
package struct AccessControl: Sendable {
    private let origins: Set<String>
    private let allowsAllOrigins: Bool

    /// - Parameter origins: `--cors`; empty or with `*`: all.
    package init(origins: [String]) {
        self.origins = Set(origins)
        allowsAllOrigins = origins.isEmpty || origins.contains("*")
    }

    /// The answer to a preflight request, for every path, or nil.
    package func intercept(_ request: WebRequest) -> WebResponse? {
        request.method == "OPTIONS" ? WebResponse(status: 200, headers: headers(for: request)) : nil
    }

    /// What is added to every answer.
    package func headers(for request: WebRequest) -> [WebHeader] {
        let allowed: String
        if allowsAllOrigins {
            allowed = "*"
        } else if let origin = request.header("Origin"), origins.contains(origin) {
            allowed = origin
        } else {
            return []
        }
        return [
            WebHeader("Access-Control-Allow-Methods", "POST, GET, OPTIONS, PUT, DELETE"),
            WebHeader("Access-Control-Allow-Origin", allowed),
            WebHeader("Access-Control-Allow-Headers", "accept, content-type, authorization"),
        ]
    }

    /// Without the port and the brackets of IPv6.
    package static func hostName(_ text: String) -> String {
        if text.hasPrefix("[") { return String(text.dropFirst().prefix { $0 != "]" }) }
        guard let colon = text.lastIndex(of: ":") else { return text }
        return String(text[..<colon])
    }
}
