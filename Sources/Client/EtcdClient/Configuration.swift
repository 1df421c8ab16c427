import Logging

/// Where a client finds its servers, and how it speaks with them.
public struct Configuration: Sendable {
    /// A name and its password. The client gets a token for them, and another when that one is over.
    public struct Credentials: Sendable {
        public var name: String
        public var password: String

        public init(name: String, password: String) {
            self.name = name
            self.password = password
        }
    }

    /// The files and rules of TLS. It is spoken with endpoints of `https://`, and with those without a scheme
    /// once any of this is given.
    public struct TLS: Sendable {
        /// Certificates that may have signed the server's (PEM); nil: those that the system trusts.
        public var authorities: String?
        /// The certificate to show to the server, and its key (PEM); both or none.
        public var certificate: String?
        public var key: String?
        /// The name that the server's certificate must be for; nil: the endpoint's host.
        public var serverName: String?
        /// Takes any certificate of the server. For tests only.
        public var skipsVerification = false

        public init(authorities: String? = nil, certificate: String? = nil, key: String? = nil) {
            self.authorities = authorities
            self.certificate = certificate
            self.key = key
        }
    }

    /// `host:port`, `http://host:port`, `https://host:port`, `unix://path`. One is in use at a time; when it
    /// fails the next has its turn.
    public var endpoints: [String]
    public var credentials: Credentials?
    /// A token from elsewhere, such as a JSON web token; `credentials` are not used beside it.
    public var token: String?
    public var tls: TLS?
    var logger: Logger?
    /// Only `etcdctl` sets it.
    package var proxy: HTTPProxy?
    /// How long a call may take, with everything that is tried again meanwhile; nil: for ever. Watches,
    /// leases and snapshots have no such bound.
    public var timeout: Duration? = .seconds(5)
    /// How long one attempt to connect may take. Zero sets no limit, as in etcd: only `timeout` ends the
    /// wait.
    public var dialTimeout: Duration = .seconds(2)
    /// Silence after which a server that owes an answer is asked whether it lives (10 s at least, which
    /// servers insist on), and how long it has for that.
    public var keepaliveTime: Duration = .seconds(10)
    public var keepaliveTimeout: Duration = .seconds(6)
    /// The largest request that is sent, and the largest answer that is taken.
    public var requestBytesMax = 2 * 1024 * 1024
    public var answerBytesMax = Int(Int32.max)

    public init(endpoints: [String]) { self.endpoints = endpoints }

    /// The time for one attempt to connect. Without a limit a silent endpoint must still not keep the others
    /// from their turn; a single one is dialled anew after 20 s, as grpc-go does.
    var attemptTimeout: Duration {
        if dialTimeout > .zero { return dialTimeout }
        return endpoints.count > 1 ? .seconds(2) : .seconds(20)
    }
}
