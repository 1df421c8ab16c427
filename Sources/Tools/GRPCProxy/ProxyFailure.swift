/// Why the proxy does not start, as it is printed.
struct ProxyFailure: Error, Equatable, CustomStringConvertible {
    let description: String
    init(_ description: String) { self.description = description }
}
