import GoFlags
import Wire

/// The parameters of `etcd gateway start`.
struct ForwardingOptions: Sendable, Equatable {
    /// The address that clients connect to.
    var address = "127.0.0.1:23790"
    /// The members as `host:port` or as URLs, whose scheme is ignored.
    var endpoints = ["127.0.0.1:2379"]
    /// A domain whose SRV records name the members. It replaces `endpoints`.
    var domain = ""
    var serviceName = ""
    /// Whether members without TLS are taken from the domain, too.
    var isInsecure = false
    /// How long a member that did not accept a connection is not tried again.
    var retryDelay = Duration.seconds(60)
    /// Words of the command line that mean nothing.
    var ignored: [String] = []

    enum Request: Equatable {
        case start(ForwardingOptions)
        case help
    }

    static let usage = """
        Usage:
          etcd gateway start [flags]

        Forwards the TCP connections of clients to the members of a cluster, each to the next one. What is
        said, and TLS, stays between client and member.

        Flags:
          --listen-addr '127.0.0.1:23790'
            Address on which clients are accepted.
          --endpoints '127.0.0.1:2379'
            Addresses of the members, separated by commas.
          --discovery-srv ''
            DNS domain whose SRV records list the members.
          --discovery-srv-name ''
            Suffix of the SRV service name.
          --insecure-discovery 'false'
            Take members without TLS from that domain, too.
          --retry-delay '1m0s'
            How long a member that did not answer is left alone.
          --trusted-ca-file ''
            Without effect: clients check the certificates of the members.

        """

    /// Parses the arguments after `etcd gateway`.
    static func parse(_ words: [String]) throws(ForwardingFailure) -> Request {
        let line: StartLine?
        do throws(ValueError) {
            line = try StartLine(words, of: "etcd gateway") { kinds[$0] }
        } catch {
            throw refusal(error.text)
        }
        guard let line else { return .help }
        var options = ForwardingOptions(ignored: line.ignored)
        for (name, value) in line.flags { try options.set(name, value) }
        return .start(options)
    }

    private static let kinds: [String: StartLine.Kind] = [
        "listen-addr": .single, "endpoints": .list, "discovery-srv": .single, "discovery-srv-name": .single,
        "insecure-discovery": .boolean, "retry-delay": .single, "trusted-ca-file": .single,
    ]

    private mutating func set(_ name: String, _ value: String) throws(ForwardingFailure) {
        switch name {
        case "listen-addr": address = value
        case "endpoints": endpoints = GoValue.list(value)
        case "discovery-srv": domain = value
        case "discovery-srv-name": serviceName = value
        case "insecure-discovery":
            guard let truth = GoValue.boolean(value) else { throw Self.invalid(name, value) }
            isInsecure = truth
        case "retry-delay":
            guard let time = GoDuration.nanoseconds(value) else { throw Self.invalid(name, value) }
            retryDelay = .nanoseconds(max(0, time))
        default: break  // --trusted-ca-file has no effect.
        }
    }

    private static func invalid(_ name: String, _ value: String) -> ForwardingFailure {
        refusal("invalid argument \"\(value)\" for \"--\(name)\"")
    }

    private static func refusal(_ text: String) -> ForwardingFailure {
        ForwardingFailure("Error: \(text)\n\(usage)")
    }
}
