import EtcdAPI
import Logging
import SwiftProtobuf

/// A client of etcd's API.
///
/// It connects when it is first asked, to one of its endpoints, and to the next when that fails. A call that
/// may be repeated is, until its time is over (`Configuration.timeout`); one that writes is asked again only
/// if no server has acted on it. Many tasks can use one client at a time.
///
///     let client = try Client("127.0.0.1:2379")
///     try await client.put("greeting", "hello")
///     print(try await client.get("greeting").first?.value ?? "nothing")
///
/// Its connection closes with the last reference to it, or by `close()`.
public final class Client: Sendable {
    let transport: Transport
    let timeout: Duration?
    var logger: Logger? { transport.configuration.logger }

    /// Endpoints as `Configuration.endpoints` has them. Throws where one cannot be read.
    public convenience init(_ endpoints: String...) throws(EtcdError) {
        try self.init(Configuration(endpoints: endpoints))
    }

    /// Throws where an endpoint cannot be read; files of TLS are read by the first call.
    public init(_ configuration: Configuration) throws(EtcdError) {
        transport = try Transport(configuration)
        timeout = configuration.timeout
    }

    /// The client tells `logger` of outages and lost leases, and at the level `debug` of each repeated call.
    public convenience init(_ configuration: Configuration, logger: Logger) throws(EtcdError) {
        var configuration = configuration
        configuration.logger = logger
        try self.init(configuration)
    }

    deinit {
        let transport = transport
        Task { await transport.close() }
    }

    /// Ends what is under way with `EtcdError.Code.cancelled`, and so everything that is asked later.
    public func close() async { await transport.close() }

    /// Any call of etcd's API with one request and one answer; `timeout`: another than the configured one.
    package func ask<Response: Message>(
        _ method: Method, _ request: some Message, timeout: Duration?? = nil
    ) async throws(EtcdError) -> Response {
        let answer = try await transport.ask(method, encoded(request), within: timeout ?? self.timeout)
        return try decoded(answer)
    }

    /// The same for messages that are encoded already. Without a `timeout` it waits for ever.
    package func ask(
        _ method: Method, encoded request: [UInt8], within timeout: Duration?
    ) async throws(EtcdError) -> [UInt8] {
        try await transport.ask(method, request, within: timeout)
    }

    /// Returns after that time, or when the task is cancelled.
    package func rest(_ duration: Duration) async { await transport.rest(duration) }

    /// Reads the files of TLS and gets a token, where either is wanted; the first call would.
    package func prepare() async throws(EtcdError) {
        try await transport.prepare()
    }
}
