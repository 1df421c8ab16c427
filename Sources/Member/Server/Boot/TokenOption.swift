import DaemonConfiguration
import Glibc
import Recovery
import Store
import Telemetry
import Wire

/// The parts of `--auth-token`: `simple`, empty, or
/// `jwt,pub-key=FILE,priv-key=FILE,sign-method=NAME,ttl=DURATION`.
struct TokenOption: Sendable {
    private var options: [String: String] = [:]
    private let provider: String
    private let given: String

    init(_ text: String) throws(BootError) {
        given = text
        let parts = text.split(separator: ",", omittingEmptySubsequences: false).map(String.init)
        provider = parts.first ?? ""
        for part in parts.dropFirst() {
            let pair = part.split(separator: "=", maxSplits: 1).map(String.init)
            guard pair.count == 2, options.updateValue(pair[1], forKey: pair[0]) == nil else { throw refusal }
        }
    }

    /// `simpleTTL` is the lifetime of a token of the provider `simple`.
    func makeProvider(simpleTTL: Duration) throws(BootError) -> TokenProvider {
        switch provider {
        case "" where options.isEmpty: return .none
        case "simple" where options.isEmpty: return .simple(SimpleTokens(timeToLive: simpleTTL))
        case "jwt": return .web(try makeWebTokens())
        default: throw refusal
        }
    }

    private func makeWebTokens() throws(BootError) -> WebTokens {
        guard Set(options.keys).isSubset(of: ["pub-key", "priv-key", "sign-method", "ttl"]) else {
            throw refusal
        }
        guard let method = options["sign-method"].flatMap(SigningMethod.init(rawValue:)) else {
            throw BootError.configuration("--auth-token: sign-method is missing or unknown")
        }
        var timeToLive = Duration.seconds(300)
        if let text = options["ttl"] {
            guard let nanoseconds = GoDuration.nanoseconds(text) else {
                throw BootError.configuration("--auth-token: ttl=\(text) is no duration")
            }
            timeToLive = .nanoseconds(nanoseconds)
            guard timeToLive > .zero else {
                throw BootError.configuration("--auth-token: ttl must be positive")
            }
        }
        return try withKeys { publicKey, privateKey throws(WebTokens.SetUpError) in
            try WebTokens(
                method: method, publicKey: publicKey, privateKey: privateKey, timeToLive: timeToLive,
                clock: { Int64(time(nil)) })
        }
    }

    /// The files of the keys. They may be renewed.
    var keyFiles: [String] { ["pub-key", "priv-key"].compactMap { options[$0] } }

    /// Reads the keys again for a provider that was made from this option.
    func renew(_ tokens: WebTokens) throws(BootError) {
        try withKeys { publicKey, privateKey throws(WebTokens.SetUpError) in
            try tokens.change(publicKey: publicKey, privateKey: privateKey)
        }
    }

    private func withKeys<R>(
        _ body: ([UInt8]?, [UInt8]?) throws(WebTokens.SetUpError) -> R
    ) throws(BootError) -> R {
        let keys = (try key("pub-key"), try key("priv-key"))
        let method = options["sign-method"] ?? ""
        do throws(WebTokens.SetUpError) {
            return try body(keys.0, keys.1)
        } catch .noKey {
            throw BootError.configuration("--auth-token: no key is given for sign-method \(method)")
        } catch .encryptedPrivateKey {
            let path = options["priv-key"] ?? ""
            throw BootError.configuration(
                "--auth-token: priv-key \(path) is encrypted, and nobody is asked for its password: write it "
                    + "without one (openssl pkey -in \(path.shellWord) -out NEW)")
        } catch .keyMismatch {
            throw BootError.configuration(
                "--auth-token: public and private keys don't match: give pub-key of priv-key")
        } catch .badPrivateKey {
            throw BootError.configuration("--auth-token: priv-key holds no key for sign-method \(method)")
        } catch {
            throw BootError.configuration("--auth-token: pub-key holds no key for sign-method \(method)")
        }
    }

    private func key(_ option: String) throws(BootError) -> [UInt8]? {
        guard let path = options[option] else { return nil }
        do { return try StartInputs.systemBytes(path) } catch {
            throw BootError.configuration("--auth-token: cannot read \(path): \(text(of: error.number))")
        }
    }

    private var refusal: BootError {
        BootError.configuration("--auth-token: invalid auth options \(goQuoted(given))")
    }
}
