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
        let line: StartLine?
        do throws(ValueError) {
            line = try StartLine(words, of: "etcd grpc-proxy") { ProxyFlag.find($0)?.kind }
        } catch {
            return .refused(error.text)
        }
        guard let line else { return .help }
        var options = ProxyOptions(ignored: line.ignored)
        for (name, value) in line.flags {
            guard let flag = ProxyFlag.find(name), !flag.set(value, in: &options) else { continue }
            return .refused("invalid argument \"\(value)\" for --\(name): it takes \(flag.expected)")
        }
        options.replaceZeroes()
        return options.problem.map { .refused($0) } ?? .start(options)
    }
}

extension ProxyOptions {
    /// Gives a zero the meaning that it has in etcd's client and in grpc-go.
    fileprivate mutating func replaceZeroes() {
        if maxConcurrentStreams == 0 { maxConcurrentStreams = Int(UInt32.max) }
        if sendBytesMax == 0 { sendBytesMax = 2 << 20 }
        if receivedBytesMax == 0 { receivedBytesMax = Int(Int32.max) }
        if dialKeepaliveTimeout == .zero { dialKeepaliveTimeout = ProxyOptions().dialKeepaliveTimeout }
        if selfSignedYears == 0 { selfSignedYears = 1 }
    }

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
