/// The parameters of `etcd grpc-proxy start`.
struct ProxyOptions: Sendable, Equatable {
    // Where clients connect.
    var listenAddress = "127.0.0.1:23790"
    var metricsAddress = ""
    var maxConcurrentStreams = Int(UInt32.max)
    var keepaliveMinTime: Duration = .seconds(5)
    var keepaliveInterval: Duration = .seconds(7200)
    var keepaliveTimeout: Duration = .seconds(20)

    // What is shown to clients, and asked of them.
    var certificateFile = ""
    var keyFile = ""
    var trustedCAFile = ""
    var revocationListFile = ""
    var makesCertificate = false
    var selfSignedYears = 1
    var cipherSuites: [String] = []
    var tlsMinVersion = "TLS1.2"
    var tlsMaxVersion = ""
    /// Certificates of the proxy's own making are kept here.
    var dataDirectory = "default.proxy"

    // The members.
    var endpoints = ["127.0.0.1:2379"]
    var synchronizationInterval: Duration = .zero
    var domain = ""
    var serviceName = ""
    var takesInsecureRecords = false
    var dialKeepaliveTime: Duration = .zero
    var dialKeepaliveTimeout: Duration = .seconds(20)
    var pingsWithoutCalls = false
    var sendBytesMax = 1_572_864
    var receivedBytesMax = Int(Int32.max)
    var upstreamCertificate = ""
    var upstreamKey = ""
    var upstreamAuthorities = ""
    var skipsVerification = false

    // What clients see.
    var namespace = ""
    var advertisedAddress = "127.0.0.1:23790"
    var resolverPrefix = ""
    var resolverTimeToLive = 0
    var ordersSerializableReads = false
    /// Refused: see `ProxyCommand`.
    var leasingPrefix = ""

    var servesProfiles = false
    var isVerbose = false
    var logsCalls = false
    /// Words of the command line that mean nothing.
    var ignored: [String] = []

    /// Whether clients speak TLS with the proxy.
    var isSecure: Bool { makesCertificate || !certificateFile.isEmpty || !keyFile.isEmpty }
}
