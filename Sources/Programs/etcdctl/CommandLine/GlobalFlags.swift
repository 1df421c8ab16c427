/// The flags that every command understands (`etcdctl options`).
enum GlobalFlags {
    static let endpoints = Flag("endpoints", TextList(texts: ["127.0.0.1:2379"]), "gRPC endpoints")
    static let debug = Flag("debug", false, "enable client-side debug logging")
    static let writeOut = Flag(
        "write-out", short: "w", Array("simple".utf8),
        "set the output format (fields, json, protobuf, simple, table)")
    static let hex = Flag("hex", false, "print byte strings as hex encoded strings")
    static let dialTimeout = Flag("dial-timeout", Duration.seconds(2), "dial timeout for client connections")
    static let commandTimeout = Flag(
        "command-timeout", Duration.seconds(5), "timeout for short running command (excluding dial timeout)")
    static let keepaliveTime = Flag(
        "keepalive-time", Duration.seconds(2), "keepalive time for client connections")
    static let keepaliveTimeout = Flag(
        "keepalive-timeout", Duration.seconds(6), "keepalive timeout for client connections")
    static let maxRequestBytes = Flag(
        "max-request-bytes", Int64(0),
        "client-side request send limit in bytes (if 0, it defaults to 2.0 MiB (2 * 1024 * 1024).)")
    static let maxReceivedBytes = Flag(
        "max-recv-bytes", Int64(0),
        "client-side response receive limit in bytes (if 0, it defaults to \"math.MaxInt32\")")
    static let insecureTransport = Flag(
        "insecure-transport", true, "disable transport security for client connections")
    static let insecureDiscovery = Flag(
        "insecure-discovery", true, "accept insecure SRV records describing cluster endpoints")
    static let insecureSkipVerify = Flag(
        "insecure-skip-tls-verify", false,
        "skip server certificate verification "
            + "(CAUTION: this option should be enabled only for testing purposes)"
    )
    static let cert = Flag(
        "cert", [UInt8](), "identify secure client using this TLS certificate file")
    static let key = Flag("key", [UInt8](), "identify secure client using this TLS key file")
    static let cacert = Flag(
        "cacert", [UInt8](), "verify certificates of TLS-enabled secure servers using this CA bundle")
    static let token = Flag(
        "auth-jwt-token", [UInt8](),
        "JWT token used for authentication (if this option is used, --user and --password should not be set)")
    static let user = Flag(
        "user", [UInt8](), "username[:password] for authentication (prompt if password is not supplied)")
    static let password = Flag(
        "password", [UInt8](),
        "password for authentication (if this option is used, --user option shouldn't include password)")
    static let discoveryDomain = Flag(
        "discovery-srv", short: "d", [UInt8](),
        "domain name to query for SRV records describing cluster endpoints")
    static let discoveryName = Flag(
        "discovery-srv-name", [UInt8](), "service name to query when using DNS discovery")

    static let all: [any AnyFlag] = [
        endpoints, debug, writeOut, hex, dialTimeout, commandTimeout, keepaliveTime, keepaliveTimeout,
        maxRequestBytes, maxReceivedBytes, insecureTransport, insecureDiscovery, insecureSkipVerify, cert,
        key,
        cacert, token, user, password, discoveryDomain, discoveryName,
    ]
}
