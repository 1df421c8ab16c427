import EtcdClient
import Net
import Telemetry
import Terminal
import Wire

/// The client that the global flags describe.
extension Invocation {
    /// A client of the endpoints given, and the printer of the format asked for. Connects when TLS or a token
    /// need it.
    mutating func connect() async throws -> (client: Client, printer: Printer) {
        let (configuration, printer) = try await prepare()
        return (try await Self.client(configuration), printer)
    }

    /// Whom to ask, and how to print what they say.
    mutating func prepare() async throws -> (configuration: Configuration, printer: Printer) {
        try readEnvironment()
        let configuration = try await configuration()
        if self[GlobalFlags.debug] { describe(configuration) }
        return (configuration, try printer())
    }

    private func describe(_ configuration: Configuration) {
        let tls = configuration.tls.map { "with \($0.authorities ?? "the system's authorities")" } ?? "off"
        report(
            "endpoints \(configuration.endpoints.joined(separator: ",")), TLS \(tls), "
                + "user \(Secrets.hidden(inUser: configuration.credentials?.name ?? "none")), "
                + "dial timeout \(configuration.dialTimeout.goText), "
                + "command timeout \(configuration.timeout?.goText ?? "none")")
    }

    /// Leaves out, with a warning, the endpoints that cannot be read, as long as another one can: etcd's
    /// client uses the others too.
    private static func usable(_ endpoints: [String]) -> [String] {
        guard endpoints.contains(where: { (try? Endpoint($0)) != nil }) else { return endpoints }
        return endpoints.filter { text in
            do throws(Endpoint.Problem) {
                _ = try Endpoint(text)
                return true
            } catch {
                report("warning: \(error); it is left out")
                return false
            }
        }
    }

    static func client(_ configuration: Configuration) async throws -> Client {
        var configuration = configuration
        configuration.endpoints = usable(configuration.endpoints)
        do throws(EtcdError) {
            let client = try Client(configuration)
            if configuration.credentials != nil || configuration.tls != nil { try await client.prepare() }
            return client
        } catch {
            // A file or an endpoint that is no good; else who is asked does not want us.
            let isOurs = error.code == .invalidArgument && !error.message.hasPrefix("etcdserver: ")
            throw isOurs ? .badArguments(error.message) : Exit(.badConnection, "\(error)")
        }
    }

    func printer() throws(Exit) -> Printer {
        guard let format = Format(rawValue: text(GlobalFlags.writeOut)) else {
            throw Exit(.badFeature, "unsupported output format")
        }
        return Printer(format, isHex: self[GlobalFlags.hex])
    }

    func configuration() async throws -> Configuration {
        let domain = text(GlobalFlags.discoveryDomain)
        // Endpoints are printed, and the password in a URL has no use.
        let given = self[GlobalFlags.endpoints].texts.map(Secrets.hidden(inURLsOf:))
        var configuration = Configuration(endpoints: domain.isEmpty ? given : try await discovered(domain))
        configuration.proxy = HTTPProxy { environmentValue($0).map { String(decoding: $0, as: UTF8.self) } }
        configuration.timeout = self[GlobalFlags.commandTimeout]
        configuration.dialTimeout = self[GlobalFlags.dialTimeout]
        configuration.keepaliveTime = self[GlobalFlags.keepaliveTime]
        configuration.keepaliveTimeout = keepaliveTimeout
        if self[GlobalFlags.maxRequestBytes] > 0 {
            configuration.requestBytesMax = Int(self[GlobalFlags.maxRequestBytes])
        }
        if self[GlobalFlags.maxReceivedBytes] > 0 {
            configuration.answerBytesMax = Int(self[GlobalFlags.maxReceivedBytes])
        }
        configuration.tls = try tls()
        if !domain.isEmpty, !self[GlobalFlags.insecureDiscovery] {
            // Whoever answers for the domain must then show a certificate for it.
            configuration.tls = configuration.tls ?? Configuration.TLS()
            configuration.tls?.serverName = domain
        }
        let token = text(GlobalFlags.token)
        if token.isEmpty {
            configuration.credentials = try credentials()
        } else {
            configuration.token = token
        }
        return configuration
    }

    /// As in etcd's client, a time of zero turns the pings off, and a timeout of zero is that of grpc-go.
    private var keepaliveTimeout: Duration {
        if self[GlobalFlags.keepaliveTime] <= .zero { return .zero }
        return self[GlobalFlags.keepaliveTimeout] == .zero ? .seconds(20) : self[GlobalFlags.keepaliveTimeout]
    }

    private func tls() throws(Exit) -> Configuration.TLS? {
        func file(_ flag: Flag<[UInt8]>) throws(Exit) -> String? {
            if !self[flag].isEmpty { return text(flag) }
            if isGiven(flag) { throw .badArguments("empty string is passed to --\(flag.name) option") }
            return nil
        }
        var tls = Configuration.TLS()
        tls.certificate = try file(GlobalFlags.cert)
        tls.key = try file(GlobalFlags.key)
        tls.authorities = try file(GlobalFlags.cacert)
        tls.skipsVerification = self[GlobalFlags.insecureSkipVerify]
        let isWanted =
            tls.certificate != nil || tls.key != nil || tls.authorities != nil
            || !self[GlobalFlags.insecureTransport]
        return isWanted || tls.skipsVerification ? tls : nil
    }

    /// The servers that a domain names in its SRV records, those that speak TLS first.
    private func discovered(_ domain: String) async throws -> [String] {
        let name = text(GlobalFlags.discoveryName)
        let suffix = name.isEmpty ? "" : "-" + name
        var schemes = [("https", "_etcd-client-ssl\(suffix)._tcp.\(domain)")]
        if self[GlobalFlags.insecureDiscovery] {
            schemes.append(("http", "_etcd-client\(suffix)._tcp.\(domain)"))
        }
        let found = schemes.flatMap { scheme, service in
            (ServiceRecord.find(service) ?? []).map { "\(scheme)://\($0.target):\($0.port)" }
        }
        if found.isEmpty {
            throw Exit(
                .error, "--discovery-srv: no SRV records of \(schemes.map(\.1).joined(separator: " or "))")
        }
        return found
    }

    private func credentials() throws -> Configuration.Credentials? {
        try Self.credentials(text(GlobalFlags.user), text(GlobalFlags.password), prompt: "Password: ")
    }

    /// `user` may hold the password behind a colon; it is asked for where neither has one.
    static func credentials(
        _ user: String, _ password: String, prompt: String
    ) throws -> Configuration.Credentials? {
        if user.isEmpty { return nil }
        if !password.isEmpty { return Configuration.Credentials(name: user, password: password) }
        guard let colon = user.firstIndex(of: ":") else {
            return Configuration.Credentials(name: user, password: try Password.ask(prompt))
        }
        return Configuration.Credentials(
            name: String(user[..<colon]), password: String(user[user.index(after: colon)...]))
    }
}
