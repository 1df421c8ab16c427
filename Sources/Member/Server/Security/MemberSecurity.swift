import DaemonConfiguration
import Logging
import Net
import Recovery
import TLS

/// The certificates of a member for each of their uses. They are read once, for all event loops and
/// connections.
struct MemberSecurity: Sendable {
    /// Shown to clients at ports with gRPC.
    private(set) var client: Use?
    /// Shown to clients at ports that have only HTTP.
    private(set) var web: Use?
    /// Shown to members that connect to this one.
    private(set) var peer: Use?
    /// Shown to members to which this one connects.
    private(set) var calling: Use?
    private var selfMade: [SelfMade] = []
    private var (hasPeersOnNetwork, takesPlainPeers) = (false, false)

    /// An identity, and the flags that name its files.
    struct Use: Sendable {
        let identity: TLSIdentity
        fileprivate let flags: FlagNames

        func flag(_ part: TLSSettings.Part) -> String { flags.name(part) }
        func describe(_ error: TLSError) -> String { flags.describe(error) }
    }

    /// What is done about the certificates of --auto-tls.
    enum SelfSignedFiles {
        case make
        /// No file is written, and the ports that would show them get no identity.
        case leaveOut
    }

    /// No certificates: all ports are without TLS.
    init() {}

    /// Reads or creates the certificates for the URLs of a configuration. An error names the file and its
    /// flag.
    init(
        _ configuration: ServerConfiguration, _ logger: Logger, selfSigned: SelfSignedFiles = .make
    ) throws(BootError) {
        let (listeners, security) = (configuration.listeners, configuration.security)
        // A sole member that keeps its default peer URL has nobody to keep out but its own machine.
        let peerURLs = listeners.peerURLs.filter { $0.scheme.isSecure || !$0.isLocal }
        (hasPeersOnNetwork, takesPlainPeers) = (!peerURLs.isEmpty, peerURLs.contains { !$0.scheme.isSecure })
        let fixtures = configuration.member.dataDirectory + "/fixtures"
        let clients = Side(
            prefix: "", flags: security.client, security: security, directory: fixtures + "/client",
            urls: listeners.clientURLs + listeners.clientHTTPURLs + listeners.metricsURLs,
            advertised: configuration.cluster.advertiseClientURLs)
        clients.warn(ofPlain: listeners.clientURLs + listeners.clientHTTPURLs, logger)
        func isLeftOut(_ side: Side) -> Bool { side.isAutomatic && selfSigned == .leaveOut }
        if clients.isSecure, !isLeftOut(clients) {
            let pair = try own(of: clients, logger)
            let isWebApart = !listeners.clientHTTPURLs.isEmpty
            client = try clients.accepting(pair, isWebApart ? ["h2"] : ["h2", "http/1.1"])
            web = try clients.accepting(pair, ["http/1.1", "h2"])
            _ = try clients.calling(pair)  // nobody is called with it, but what is given must be in order
        }
        let peers = Side(
            prefix: "peer-", flags: security.peer, security: security, directory: fixtures + "/peer",
            urls: listeners.peerURLs, advertised: configuration.cluster.advertisePeerURLs,
            domain: configuration.cluster.discovery.srvDomain)
        peers.warn(ofPlain: listeners.peerURLs, logger)
        let callsSecurely =
            configuration.cluster.initialCluster.contains("https://") || security.peer.isRequested
        guard peers.isSecure || callsSecurely else { return }
        let pair = isLeftOut(peers) ? nil : try own(of: peers, logger)
        if peers.isSecure, !isLeftOut(peers) { peer = try peers.accepting(pair, ["http/1.1"]) }
        calling = try peers.calling(pair)
    }

    /// The own certificate of one side, or nil if none is configured.
    private mutating func own(of side: Side, _ logger: Logger) throws(BootError) -> Side.Pair? {
        if side.isGiven {
            if side.flags.automatic {
                logger.warning("ignoring --\(side.prefix)auto-tls since certificates are given")
            }
            return (certificate: side.flags.certificateFile, key: side.flags.keyFile)
        }
        guard side.isAutomatic else { return nil }
        let made = side.selfMade
        selfMade.append(made)
        return try made.make()
    }

    /// All uses without duplicates.
    var uses: [Use] { [client, web, peer, calling].compactMap(\.self) }

    /// How an application can pass for a member although the client port asks for certificates, or nil.
    /// Whoever passes the peer port has all rights.
    var peerPortFlaw: String? {
        guard let clients = (client ?? web)?.identity.current, clients.verifiesPeer, hasPeersOnNetwork else {
            return nil
        }
        guard let peers = peer?.identity.current, peers.verifiesPeer, !takesPlainPeers else {
            return "the peer port asks for no certificate"
        }
        return peers.acceptsClients(of: clients) ? "the peer port accepts the certificates of clients" : nil
    }

    /// Replaces self-signed certificates that are about to expire. Returns the error if that fails.
    func renewSelfMade() -> String? {
        for made in selfMade {
            do throws(BootError) { _ = try made.make() } catch { return error.description }
        }
        return nil
    }
}

/// A certificate that the member creates itself (--auto-tls).
private struct SelfMade: Sendable {
    let flag: String
    let directory: String
    let hosts: [String]
    let years: UInt

    /// The files of the certificate, which are created if they are missing or about to expire.
    func make() throws(BootError) -> Side.Pair {
        do throws(TLSError) {
            return try SelfSigned.make(in: directory, hosts: hosts, years: years)
        } catch {
            throw BootError.configuration("--\(flag): \(error)")
        }
    }
}

/// The names of the flags for the files of one use.
private struct FlagNames: Sendable {
    /// The prefix of the flags of one side: empty or `peer-`.
    let prefix: String
    /// The prefix of `cert-file`: the same, or followed by `client-`.
    let pairPrefix: String

    func name(_ part: TLSSettings.Part) -> String {
        switch part {
        case .certificate: pairPrefix + "cert-file"
        case .key: pairPrefix + "key-file"
        case .authorities: prefix + "trusted-ca-file"
        case .revocations: prefix.isEmpty ? "client-crl-file" : "peer-crl-file"
        case .cipherSuites: "cipher-suites"
        }
    }

    /// The error with the name of the flag in front.
    func describe(_ error: TLSError) -> String {
        guard case .material(let part, let text) = error else { return "\(error)" }
        return "--\(name(part)): \(text)"
    }
}

/// The flags of one side, clients or peers, in the form that TLS needs.
private struct Side {
    /// Certificate and key.
    typealias Pair = (certificate: String, key: String)

    let prefix: String
    let flags: ServerConfiguration.TLS
    let security: ServerConfiguration.Security
    /// The folder for self-signed certificates.
    let directory: String
    let urls: [ListenURL]
    let advertised: [ListenURL]
    /// The domain of --discovery-srv.
    var domain = ""

    var isSecure: Bool { urls.contains { $0.scheme.isSecure } }
    var isGiven: Bool { !flags.certificateFile.isEmpty || !flags.keyFile.isEmpty }
    var isAutomatic: Bool { flags.automatic && !isGiven }

    var selfMade: SelfMade {
        // A certificate has no zones. As that of etcd it names 0.0.0.0, at which nobody else reaches it.
        var hosts = Set((urls + advertised).map { String($0.host.prefix { $0 != "%" }) })
        if !hosts.isDisjoint(with: ["0.0.0.0", "::"]) { hosts.formUnion(["localhost", "127.0.0.1", "::1"]) }
        return SelfMade(
            flag: prefix + "auto-tls", directory: directory, hosts: hosts.subtracting([""]).sorted(),
            years: security.selfSignedValidityYears)
    }

    /// Warns when certificates are configured and a URL does not use them. URLs for metrics are exempt,
    /// because scrapers often have no certificate.
    func warn(ofPlain urls: [ListenURL], _ logger: Logger) {
        guard isGiven || flags.clientCertificateAuth else { return }
        for url in urls where !url.scheme.isSecure {
            logger.warning(
                "scheme is http or unix while certificates are given; this URL is served without them",
                metadata: ["url": "\(url)", "flag": "--\(prefix)cert-file"])
        }
    }

    /// The settings for accepting connections.
    func accepting(_ own: Pair?, _ protocols: [String]) throws(BootError) -> MemberSecurity.Use {
        guard let own else {
            let url = urls.first { $0.scheme.isSecure }.map { "\($0)" } ?? ""
            throw BootError.configuration(
                "TLS key/cert (--\(prefix)cert-file, --\(prefix)key-file) must be provided for "
                    + "\(prefix.isEmpty ? "client" : "peer") url \(url) with HTTPS scheme")
        }
        let isAsking = flags.clientCertificateAuth || !flags.trustedCAFile.isEmpty
        return try use(
            .server, own, prefix, isAsking ? .signed(by: flags.trustedCAFile.given) : .anyone, protocols)
    }

    /// The settings for connecting to others. Self-signed certificates of other members are accepted
    /// unchecked.
    func calling(_ own: Pair?) throws(BootError) -> MemberSecurity.Use {
        let isApart = !flags.clientCertificateFile.isEmpty || !flags.clientKeyFile.isEmpty
        let pair: Pair? =
            isApart ? (certificate: flags.clientCertificateFile, key: flags.clientKeyFile) : own
        let trust: TLSSettings.Peer = isAutomatic ? .anyone : .signed(by: flags.trustedCAFile.given)
        return try use(.client, pair, isApart ? prefix + "client-" : prefix, trust, ["http/1.1"])
    }

    private func use(
        _ side: TLSCredentials.Side, _ own: Pair?, _ pairPrefix: String, _ trust: TLSSettings.Peer,
        _ protocols: [String]
    ) throws(BootError) -> MemberSecurity.Use {
        var settings = TLSSettings(
            certificateFile: own?.certificate, keyFile: own?.key, peer: trust, protocols: protocols)
        if trust != .anyone {
            if !flags.allowedCommonNames.isEmpty { settings.names = .common(flags.allowedCommonNames) }
            if !flags.allowedHostnames.isEmpty { settings.names = .hosts(flags.allowedHostnames) }
        }
        // If any authority is accepted, the members have to prove that they belong to the domain that names
        // them, because anybody who controls its DNS could name others. Source: etcd server/embed/config.go
        // PeerURLsMapAndToken.
        if side == .client, !domain.isEmpty, flags.trustedCAFile.isEmpty { settings.serverName = domain }
        // Unlike etcd, a member does not call a revoked peer either, which would get all new entries.
        settings.revocationListFile = flags.revocationListFile.given
        settings.cipherSuites = security.cipherSuites
        settings.oldest = security.tlsMinVersion == .tls13 ? .tls13 : .tls12
        settings.newest = security.tlsMaxVersion == .tls12 ? .tls12 : nil
        let names = FlagNames(prefix: prefix, pairPrefix: pairPrefix)
        do throws(TLSError) {
            return MemberSecurity.Use(identity: try TLSIdentity(side, settings), flags: names)
        } catch {
            throw BootError.configuration(names.describe(error))
        }
    }
}

extension ListenURL {
    /// Whether only this machine can reach it.
    var isLocal: Bool {
        scheme.isSocketFile || host == "localhost" || SocketAddress(literal: host)?.isLoopback == true
    }
}

extension String {
    /// Nil if the text is empty.
    fileprivate var given: String? { isEmpty ? nil : self }
}
