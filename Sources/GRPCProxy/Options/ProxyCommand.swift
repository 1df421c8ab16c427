import GoFlags

/// What the words behind `etcd grpc-proxy` ask for.
enum ProxyCommand: Equatable {
    case start(ProxyOptions)
    case help
    /// They cannot be followed, for this reason.
    case refused(String)

    static var usage: String {
        """
        Usage:
          etcd grpc-proxy start [flags]

        Answers clients as a member does, and asks the cluster less: watchers of the same keys share one
        watch, renewals of the same lease one renewal, and a serializable read is answered from memory for
        a second, unless the proxy has heard of a newer revision meanwhile.

        It speaks in the name of its clients, by their tokens. /health and /metrics are those of the cluster,
        /proxy/health and /proxy/metrics its own.


        """ + ProxyFlag.help
    }

    static func parse(_ words: [String]) -> ProxyCommand {
        if words.isEmpty || words.contains(where: { ["-h", "--help", "help"].contains($0) }) { return .help }
        guard words[0] == "start" else {
            return .refused(
                words[0].hasPrefix("-")
                    ? "flags stand behind the command: etcd grpc-proxy start \(words[0])"
                    : "unknown command \"\(words[0])\" for \"etcd grpc-proxy\"; it has only \"start\"")
        }
        do throws(FlagError) { return try start(words.dropFirst()) } catch {
            let name = bare(error.name)
            if error.reason == .missingValue { return .refused("flag needs an argument: --\(name)") }
            return error.word.count > 2 ? .refused("unknown flag: --\(name)") : unexpected(error.word)
        }
    }

    private static func start(_ words: ArraySlice<String>) throws(FlagError) -> ProxyCommand {
        var options = ProxyOptions()
        var reader = FlagReader<ProxyFlag>(words, .flag) { name in
            ProxyFlag.find(bare(name)).map { ($0, $0.isSwitch) }
        }
        while let item = try reader.next() {
            switch item {
            case .flag(let flag, _, let bytes):
                let value = String(decoding: bytes, as: UTF8.self)
                if flag.set(value, in: &options) { continue }
                return .refused("invalid argument \"\(value)\" for --\(flag.name): it takes \(flag.expected)")
            case .argument(let word): return unexpected(String(decoding: word, as: UTF8.self))
            case .endOfFlags: return unexpected("--")
            }
        }
        return options.problem.map { .refused($0) } ?? .start(options)
    }

    /// The proxy accepts any number of dashes before a name.
    private static func bare(_ name: FlagName) -> String { String(name.description.drop { $0 == "-" }) }

    private static func unexpected(_ word: String) -> ProxyCommand { .refused("unexpected word \"\(word)\"") }
}

extension ProxyOptions {
    /// What is wrong with the options as a whole.
    fileprivate var problem: String? {
        if !leasingPrefix.isEmpty {
            // Proxies of etcd that keep leases on keys rely on everybody's heeding them.
            return
                "--experimental-leasing-prefix is not supported: without it every linearizable read asks the "
                + "cluster; leave it out here and at the proxies beside this one"
        }
        if !resolverPrefix.isEmpty, resolverTimeToLive < 1 {
            return "--resolver-prefix needs --resolver-ttl, the seconds after which a dead proxy is forgotten"
        }
        if resolverPrefix.isEmpty, resolverTimeToLive > 0 {
            return "--resolver-ttl is the time of an entry under --resolver-prefix, which is missing"
        }
        if !resolverPrefix.isEmpty, advertisedAddress.isEmpty {
            return "--resolver-prefix needs --advertise-client-url, the address to make known"
        }
        if certificateFile.isEmpty != keyFile.isEmpty {
            return "--cert-file and --key-file belong together: give both or none"
        }
        if !trustedCAFile.isEmpty, !isSecure {
            return
                "--trusted-ca-file is for clients with TLS: give --cert-file and --key-file, or --auto-tls"
        }
        if upstreamCertificate.isEmpty != upstreamKey.isEmpty {
            return "--cert and --key belong together: give both or none"
        }
        if tlsMinVersion == "TLS1.3", tlsMaxVersion == "TLS1.2" {
            return "--tls-min-version is newer than --tls-max-version"
        }
        if endpoints.isEmpty { return "--endpoints names no member" }
        return nil
    }
}
