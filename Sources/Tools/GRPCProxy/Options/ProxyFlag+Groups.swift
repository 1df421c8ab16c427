extension ProxyFlag {
    private static let versions = ["", "TLS1.2", "TLS1.3"]

    /// Every flag of etcd 3.5 to 3.7.
    static let groups: [(title: String, flags: [ProxyFlag])] = [
        ("Clients", clients), ("TLS to clients", clientSecurity), ("Members", members),
        ("TLS to members", memberSecurity), ("What clients see", view), ("Diagnostics", diagnostics),
    ]

    private static let clients = [
        ProxyFlag("listen-addr", .text(\.listenAddress), "Address on which clients are accepted."),
        ProxyFlag(
            "max-concurrent-streams", .number(\.maxConcurrentStreams, 0...Int(UInt32.max)),
            "Calls that one connection of a client may have open."),
        ProxyFlag(
            "grpc-keepalive-min-time", .duration(\.keepaliveMinTime),
            "How long a client should wait at least before it pings the proxy again."),
        ProxyFlag(
            "grpc-keepalive-interval", .duration(\.keepaliveInterval),
            "Silence after which a client is pinged (0 to disable)."),
        ProxyFlag(
            "grpc-keepalive-timeout", .duration(\.keepaliveTimeout),
            "How long it has to answer before its connection is closed (0 to disable)."),
    ]

    private static let clientSecurity = [
        ProxyFlag("cert-file", .text(\.certificateFile), "Certificate that is shown to clients (PEM)."),
        ProxyFlag("key-file", .text(\.keyFile), "Its key (PEM)."),
        ProxyFlag(
            "trusted-ca-file", .text(\.trustedCAFile),
            "Authorities of the certificates that clients must show (PEM); empty: they need none."),
        ProxyFlag(
            "client-crl-file", .text(\.revocationListFile), "List of clients' certificates that are revoked."
        ),
        ProxyFlag("auto-tls", .isSet(\.makesCertificate), "Speak TLS with a certificate made by the proxy."),
        ProxyFlag(
            "self-signed-cert-validity", .number(\.selfSignedYears, 0...1000),
            "Years for which that certificate holds."),
        ProxyFlag("data-dir", .text(\.dataDirectory), "Folder where it is kept."),
        ProxyFlag(
            "listen-cipher-suites", .list(\.cipherSuites),
            "Cipher suites of TLS 1.2 that clients may use; empty: the usual."),
        ProxyFlag("tls-min-version", .word(\.tlsMinVersion, of: versions), "Oldest TLS that is spoken."),
        ProxyFlag(
            "tls-max-version", .word(\.tlsMaxVersion, of: versions),
            "Newest TLS that is spoken; empty: the newest there is."),
    ]

    private static let members = [
        ProxyFlag("endpoints", .list(\.endpoints), "Addresses of the members, separated by commas."),
        ProxyFlag(
            "endpoints-auto-sync-interval", .duration(\.synchronizationInterval),
            "How often the cluster is asked for its members' addresses (0: never)."),
        ProxyFlag("discovery-srv", .text(\.domain), "DNS domain whose SRV records list the members."),
        ProxyFlag("discovery-srv-name", .text(\.serviceName), "Suffix of the SRV service name."),
        ProxyFlag(
            "insecure-discovery", .isSet(\.takesInsecureRecords),
            "Take members without TLS from that domain, too."),
        ProxyFlag(
            "dial-keepalive-time", .duration(\.dialKeepaliveTime),
            "Silence after which a member is pinged (0: never)."),
        ProxyFlag(
            "dial-keepalive-timeout", .duration(\.dialKeepaliveTimeout),
            "How long it has to answer before another is asked."),
        ProxyFlag(
            "permit-without-stream", .isSet(\.pingsWithoutCalls), "Ping members also while no call is open."),
        ProxyFlag("max-send-bytes", .number(\.sendBytesMax, 0...Int(Int32.max)), "Largest request."),
        ProxyFlag("max-recv-bytes", .number(\.receivedBytesMax, 0...Int(Int32.max)), "Largest answer."),
    ]

    private static let memberSecurity = [
        ProxyFlag(
            "cert", .text(\.upstreamCertificate),
            "Certificate that is shown to members (PEM); it must have no common name."),
        ProxyFlag("key", .text(\.upstreamKey), "Its key (PEM)."),
        ProxyFlag("cacert", .text(\.upstreamAuthorities), "Authorities of the members' certificates (PEM)."),
        ProxyFlag(
            "insecure-skip-tls-verify", .isSet(\.skipsVerification),
            "Take any certificate of a member; for tests only."),
    ]

    private static let view = [
        ProxyFlag(
            "namespace", .text(\.namespace),
            "Prefix of all keys, locks and elections, which clients never see."),
        ProxyFlag(
            "advertise-client-url", .text(\.advertisedAddress),
            "Address of this proxy in the member list; empty: clients are told of the members themselves."),
        ProxyFlag(
            "resolver-prefix", .text(\.resolverPrefix),
            "Key prefix under which proxies make themselves known; the member list shows all of them."),
        ProxyFlag(
            "resolver-ttl", .number(\.resolverTimeToLive, 0...9_000_000_000),
            "Seconds after which a proxy that has died is forgotten there."),
        ProxyFlag(
            "experimental-serializable-ordering", .isSet(\.ordersSerializableReads),
            "No serializable read is older than anything the proxy has answered."),
        ProxyFlag("experimental-leasing-prefix", .text(\.leasingPrefix), "Not supported."),
    ]

    private static let diagnostics = [
        ProxyFlag(
            "metrics-addr", .text(\.metricsAddress), "URL at which health and metrics are served besides."),
        ProxyFlag(
            "enable-pprof", .isSet(\.servesProfiles),
            "Serve a profile of the processors at /debug/pprof/profile."),
        ProxyFlag("debug", .isSet(\.isVerbose), "Log more."),
        ProxyFlag(
            "experimental-enable-grpc-logging", .isSet(\.logsCalls), "Log every call, with --debug."),
    ]
}
