extension FlagTable {
    static let clustering: [Flag] = [
        Flag(
            "initial-advertise-peer-urls", .urls(\.configuration.cluster.advertisePeerURLs),
            "Peer URLs of this member, as the others reach them."),
        Flag(
            "initial-cluster", .string(\.configuration.cluster.initialCluster),
            "Members of a new cluster: name=url,name=url."),
        Flag(
            "initial-cluster-state", .choice(\.initialState, of: ["new", "existing", "auto"]),
            "Whether the cluster is new or existing. With auto, a member without data asks the others."),
        Flag(
            "members-file", .string(\.configuration.cluster.membersFile),
            "File in place of --initial-cluster; the cluster grows and shrinks with it."),
        Flag(
            "shutdown-quorum-timeout", .duration(\.configuration.cluster.shutdownQuorumTimeout),
            "How long a member goes on serving after SIGTERM while the quorum needs it."),
        Flag(
            "leader-priority", .unsigned(\.configuration.cluster.leaderPriority),
            "The leadership moves to the healthy voter with the highest priority."),
        Flag(
            "initial-cluster-token", .string(\.configuration.cluster.token),
            "Word that keeps clusters with equal members apart."),
        Flag(
            "advertise-client-urls", .urls(\.configuration.cluster.advertiseClientURLs),
            "Client URLs of this member, as clients reach them."),
        Flag(
            "strict-reconfig-check", .boolean(\.configuration.cluster.strictReconfigCheck),
            "Refuse membership changes that would lose the quorum."),
        Flag("pre-vote", .boolean(\.configuration.consensus.preVote), "Ask before starting an election."),
        Flag(
            "auto-compaction-retention", .string(\.autoCompactionRetention),
            "What automatic compaction keeps: hours or a duration, or revisions (0: everything)."),
        Flag(
            "auto-compaction-mode", .string(\.autoCompactionMode),
            "How the retention is meant: periodic or revision."),
        Flag(
            "max-learners", .integer(\.configuration.cluster.learnersMax), "Most learners in the cluster.",
            experimental: true),
    ]

    private static let client = ["discovery-config", "client"]

    private static let unkept = "no connection to v3 discovery is kept"

    static let discovery: [Flag] = [
        Flag(
            "discovery", .string(\.configuration.cluster.discovery.url),
            "URL of the v2 discovery service: refused."),
        Flag(
            "discovery-fallback", .choice(\.configuration.cluster.discovery.fallback, of: ["exit", "proxy"]),
            "What to do when v2 discovery fails.", idle: noVersionTwo),
        Flag(
            "discovery-proxy", .string(\.configuration.cluster.discovery.proxy),
            "HTTP proxy in front of the v2 discovery service.", idle: noVersionTwo),
        Flag(
            "discovery-srv", .string(\.configuration.cluster.discovery.srvDomain),
            "DNS domain whose SRV records list the members."),
        Flag(
            "discovery-srv-name", .string(\.configuration.cluster.discovery.srvName),
            "Suffix of the SRV service name."),
        Flag(
            "discovery-endpoints", .strings(\.configuration.cluster.discovery.endpoints),
            "Endpoints of the v3 discovery service.", file: client + ["endpoints"]),
        Flag(
            "discovery-token", .string(\.configuration.cluster.discovery.token),
            "Token of this cluster in v3 discovery.", file: ["discovery-config", "token"]),
        Flag(
            "discovery-dial-timeout", .duration(\.configuration.cluster.discovery.dialTimeout),
            "Longest dial to v3 discovery.", file: client + ["dial-timeout"]),
        Flag(
            "discovery-request-timeout", .duration(\.configuration.cluster.discovery.requestTimeout),
            "Longest request to v3 discovery.", file: client + ["request-timeout"]),
        Flag(
            "discovery-keepalive-time", .duration(\.configuration.cluster.discovery.keepAliveTime),
            "Silence before a ping to v3 discovery.", file: client + ["keepalive-time"], idle: unkept),
        Flag(
            "discovery-keepalive-timeout", .duration(\.configuration.cluster.discovery.keepAliveTimeout),
            "Time that v3 discovery has to answer a keepalive ping.", file: client + ["keepalive-timeout"],
            idle: unkept),
        Flag(
            "discovery-insecure-transport",
            .boolean(\.configuration.cluster.discovery.credentials.insecureTransport),
            "Reach v3 discovery without TLS.", file: client + ["secure", "insecure-transport"]),
        Flag(
            "discovery-insecure-skip-tls-verify",
            .boolean(\.configuration.cluster.discovery.credentials.insecureSkipTLSVerify),
            "Do not verify the certificate of v3 discovery.",
            file: client + ["secure", "insecure-skip-tls-verify"]),
        Flag(
            "discovery-cert", .string(\.configuration.cluster.discovery.credentials.certificateFile),
            "Client certificate for v3 discovery.", file: client + ["secure", "cert"]),
        Flag(
            "discovery-key", .string(\.configuration.cluster.discovery.credentials.keyFile),
            "Private key for --discovery-cert.", file: client + ["secure", "key"]),
        Flag(
            "discovery-cacert", .string(\.configuration.cluster.discovery.credentials.trustedCAFile),
            "CA that signs v3 discovery.", file: client + ["secure", "cacert"]),
        Flag(
            "discovery-user", .string(\.configuration.cluster.discovery.credentials.user),
            "User (user or user:password) at v3 discovery.", file: client + ["auth", "username"]),
        Flag(
            "discovery-password", .string(\.configuration.cluster.discovery.credentials.password),
            "Password for --discovery-user.", file: client + ["auth", "password"]),
    ]

    private static let noVersionTwo = "this server has no v2 API"

    static let versionTwo: [Flag] = [
        Flag("enable-v2", .boolean(\.versionTwo.enabled), "Serve the v2 API.", idle: noVersionTwo),
        Flag(
            "enable-v2v3", .string(\.versionTwo.emulationPrefix), "Emulate v2 on v3.", experimental: true,
            idle: noVersionTwo),
        Flag(
            "v2-deprecation",
            .choice(
                \.versionTwo.deprecation,
                of: ["not-yet", "write-only", "write-only-skip-check", "write-only-drop-data", "gone"]),
            "Phase of the removal of v2.", idle: noVersionTwo),
        Flag(
            "proxy", .choice(\.versionTwo.proxy, of: ["off", "readonly", "on"]),
            "Mode of etcd's proxy for the v2 API. This server accepts only off."),
        Flag(
            "proxy-failure-wait", .milliseconds(\.versionTwo.proxyFailureWait),
            "Milliseconds for which etcd's v2 proxy avoids a member that has failed.", idle: noVersionTwo
        ),
        Flag(
            "proxy-refresh-interval", .milliseconds(\.versionTwo.proxyRefreshInterval),
            "Milliseconds between updates of the member list in etcd's v2 proxy.",
            idle: noVersionTwo),
        Flag(
            "proxy-dial-timeout", .milliseconds(\.versionTwo.proxyDialTimeout),
            "Milliseconds that etcd's v2 proxy waits to connect to a member.", idle: noVersionTwo
        ),
        Flag(
            "proxy-write-timeout", .milliseconds(\.versionTwo.proxyWriteTimeout),
            "Milliseconds that etcd's v2 proxy waits for a write.",
            idle: noVersionTwo),
        Flag(
            "proxy-read-timeout", .milliseconds(\.versionTwo.proxyReadTimeout),
            "Milliseconds that etcd's v2 proxy waits for a read.", idle: noVersionTwo
        ),
    ]
}
