import Testing

@testable import GRPCProxy

struct ProxyCommandTests {
    private func parse(_ line: String) -> ProxyCommand {
        ProxyCommand.parse(line.split(separator: " ").map(String.init))
    }

    @Test func `flags may have their value behind a blank or an equals sign`() throws {
        let line = "start --endpoints a:1,b:2 --namespace=x/ --auto-tls --resolver-prefix=p --resolver-ttl 5"
        var options = ProxyOptions()
        options.endpoints = ["a:1", "b:2"]
        options.namespace = "x/"
        options.makesCertificate = true
        options.resolverPrefix = "p"
        options.resolverTimeToLive = 5
        #expect(parse(line) == .start(options))
    }

    @Test func `flags may stand before the command, and the uses of a list add up`() {
        var options = ProxyOptions()
        options.endpoints = ["a:1", "b:2", "c:3"]
        options.namespace = "help"
        options.isVerbose = true
        options.ignored = ["true"]
        let line = "--endpoints a:1 --namespace=x start --endpoints=b:2,c:3 --namespace help --debug true"
        #expect(parse(line) == .start(options))
    }

    /// Source: `etcd grpc-proxy start --help` of 3.5.30.
    @Test func `every flag of etcd is there, with its default`() {
        let defaults = [
            "advertise-client-url": "127.0.0.1:23790", "data-dir": "default.proxy",
            "dial-keepalive-time": "0s", "dial-keepalive-timeout": "20s", "endpoints": "127.0.0.1:2379",
            "endpoints-auto-sync-interval": "0s", "grpc-keepalive-interval": "2h0m0s",
            "grpc-keepalive-min-time": "5s", "grpc-keepalive-timeout": "20s",
            "listen-addr": "127.0.0.1:23790", "max-concurrent-streams": "4294967295",
            "max-recv-bytes": "2147483647", "max-send-bytes": "1572864", "self-signed-cert-validity": "1",
            "tls-min-version": "TLS1.2", "resolver-ttl": "0", "auto-tls": "false", "debug": "false",
            "enable-pprof": "false", "experimental-serializable-ordering": "false",
            "insecure-discovery": "false", "insecure-skip-tls-verify": "false",
            "permit-without-stream": "false", "cacert": "", "cert": "", "cert-file": "",
            "client-crl-file": "", "discovery-srv": "", "discovery-srv-name": "",
            "experimental-leasing-prefix": "", "key": "", "key-file": "", "listen-cipher-suites": "",
            "metrics-addr": "", "namespace": "", "resolver-prefix": "", "tls-max-version": "",
            "trusted-ca-file": "",
        ]
        for (name, value) in defaults {
            #expect(ProxyCommand.usage.contains("  --\(name) '\(value)'\n"), "\(name)")
        }
    }

    @Test(arguments: [
        ("stop", "unknown command \"stop\""), ("start --endpoint=x", "unknown flag: --endpoint"),
        ("start --endpoints", "flag needs an argument: --endpoints"),
        ("start --resolver-ttl=x", "it takes a number from 0"),
        ("start --dial-keepalive-time=5", "a time with its unit"),
        ("start --resolver-prefix=x", "--resolver-prefix needs --resolver-ttl"),
        ("start --resolver-ttl=5", "--resolver-prefix, which is missing"),
        ("--endpoints=a:1", "the command is missing"),
        ("start --cert-file=x", "--cert-file and --key-file belong together"),
        ("start --experimental-leasing-prefix=x", "leave it out"), ("start --endpoints=", "names no member"),
    ])
    func `what cannot be done is named`(line: String, complaint: String) throws {
        guard case .refused(let reason) = parse(line) else {
            Issue.record("\(parse(line))")
            return
        }
        #expect(reason.contains(complaint))
    }
}
