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
        if words.contains("--help") || words.contains("-h") || words.isEmpty { return .help }
        guard words[0] == "start" else {
            throw refusal("unknown command \"\(words[0])\" for \"etcd gateway\"; it has only \"start\"")
        }
        var options = ForwardingOptions()
        var reader = FlagReader<String>(words.dropFirst(), .pflag) { name in
            // `set` refuses the names that do not exist.
            if case .long(let name) = name { (name, name == "insecure-discovery") } else { nil }
        }
        while true {
            let item: FlagReader<String>.Item?
            do throws(FlagError) { item = try reader.next() } catch {
                throw error.reason == .missingValue ? refusal(error.description) : unexpected(error.word)
            }
            switch item {
            case .flag(let name, _, let value): try options.set(name, String(decoding: value, as: UTF8.self))
            case .argument(let word): throw unexpected(String(decoding: word, as: UTF8.self))
            case .endOfFlags: throw unexpected("--")
            case nil: return .start(options)
            }
        }
    }

    private mutating func set(_ name: String, _ value: String) throws(ForwardingFailure) {
        switch name {
        case "listen-addr": address = value
        case "endpoints": endpoints = GoValue.words(value)
        case "discovery-srv": domain = value
        case "discovery-srv-name": serviceName = value
        case "insecure-discovery":
            guard let truth = GoValue.boolean(value) else { throw Self.invalid(name, value) }
            isInsecure = truth
        case "retry-delay":
            guard let time = GoDuration.nanoseconds(value), time >= 0 else { throw Self.invalid(name, value) }
            retryDelay = .nanoseconds(time)
        case "trusted-ca-file": break
        default: throw Self.refusal("unknown flag: --\(name)")
        }
    }

    private static func unexpected(_ word: String) -> ForwardingFailure {
        refusal("unexpected word \"\(word)\"")
    }

    private static func invalid(_ name: String, _ value: String) -> ForwardingFailure {
        refusal("invalid argument \"\(value)\" for \"--\(name)\"")
    }

    private static func refusal(_ text: String) -> ForwardingFailure {
        ForwardingFailure("Error: \(text)\n\(usage)")
    }
}
