import Synchronization
import Wire

/// The tokens of provider `jwt`: JSON Web Tokens (RFC 7519) that say who, at which auth revision and until
/// when.
///
///     base64url({"alg":"RS256","typ":"JWT"}) . base64url({"exp":…,"revision":…,"username":"…"}) . signature
///
/// Nothing of them is kept, so they outlive a restart; every change of users and roles makes them old.
package final class WebTokens: Sendable {
    /// What is wrong with the keys or options.
    package enum SetUpError: Error {
        case noKey, badPrivateKey, encryptedPrivateKey, badPublicKey, keyMismatch
    }

    private static let rememberedMax = 1024

    private let method: SigningMethod
    private let timeToLive: Duration
    /// Seconds since 1970.
    private let clock: @Sendable () -> Int64
    private let state: Mutex<State>

    private struct State {
        var keys: Keys
        /// Tokens whose signature was right before: checking one takes longer than the rest of a request.
        var remembered: [[UInt8]: Claims] = [:]
    }

    private struct Keys {
        var verifying: SigningKey
        /// Nil: this member checks tokens and makes none.
        var signing: SigningKey?
    }

    private struct Claims {
        var identity: AuthIdentity
        /// Seconds since 1970, with their fraction; infinite where the token says none.
        var expiry: Double
    }

    /// `publicKey`, `privateKey`: what their files hold, PEM; for HS… the private one is the secret itself.
    package init(
        method: SigningMethod, publicKey: [UInt8]?, privateKey: [UInt8]?, timeToLive: Duration,
        clock: @escaping @Sendable () -> Int64
    ) throws(SetUpError) {
        self.method = method
        self.timeToLive = timeToLive
        self.clock = clock
        state = Mutex(State(keys: try Self.keys(method, publicKey, privateKey)))
    }

    /// Signs and checks with other keys from now on: who shows an older token authenticates again. Throws,
    /// and changes nothing, where they are no good.
    package func change(publicKey: [UInt8]?, privateKey: [UInt8]?) throws(SetUpError) {
        let keys = try Self.keys(method, publicKey, privateKey)
        state.withLock { $0 = State(keys: keys) }
    }

    private static func keys(
        _ method: SigningMethod, _ publicKey: [UInt8]?, _ privateKey: [UInt8]?
    ) throws(SetUpError) -> Keys {
        var signing: SigningKey?
        if let privateKey {
            let source: SigningKey.Source = method.family == .hmac ? .secret : .privatePEM
            guard let key = SigningKey(source, privateKey, for: method) else {
                if source == .privatePEM, isEncrypted(privateKey) { throw .encryptedPrivateKey }
                throw .badPrivateKey
            }
            signing = key
        }
        if let publicKey, method.family != .hmac {
            guard let key = SigningKey(.publicPEM, publicKey, for: method) else { throw .badPublicKey }
            // Otherwise every token that this member signs would be refused.
            let probe = Array("probe".utf8)
            if let signature = signing?.sign(probe), !key.verify(signature, over: probe) {
                throw .keyMismatch
            }
            return Keys(verifying: key, signing: signing)
        }
        guard let signing else { throw .noKey }
        return Keys(verifying: signing, signing: signing)
    }

    /// PEM says so in a label or a header (RFC 7468, RFC 1421).
    private static func isEncrypted(_ key: [UInt8]) -> Bool {
        String(decoding: key, as: UTF8.self).split(whereSeparator: \.isNewline).contains {
            $0.contains("BEGIN ENCRYPTED PRIVATE KEY")
                || $0.hasPrefix("Proc-Type:") && $0.contains("ENCRYPTED")
        }
    }

    /// Nil when this member has no key to sign with.
    package func sign(user: [UInt8], revision: UInt64) -> [UInt8]? {
        guard let signing = state.withLock({ $0.keys.signing }) else { return nil }
        let expiry = clock() + Int64(timeToLive.components.seconds)
        let head = JSONWriter.object { json in
            json.text("alg", method.rawValue)
            json.text("typ", "JWT")
        }.bytes
        let claims = JSONWriter.object(.stored) { json in
            json.number("exp", expiry)
            json.number("revision", revision)
            json.text("username", utf8: user)
        }.bytes
        let signed = head.base64URL + [UInt8(ascii: ".")] + claims.base64URL
        return signing.sign(signed).map { signed + [UInt8(ascii: ".")] + $0.base64URL }
    }

    /// Whose token it is; nil for one that is not ours, altered, expired or not valid yet.
    func verify(_ token: [UInt8]) -> AuthIdentity? {
        let now = Double(clock())
        let (known, key) = state.withLock { ($0.remembered[token], $0.keys.verifying) }
        if let known { return known.expiry > now ? known.identity : nil }
        let parts = token.split(separator: UInt8(ascii: "."), omittingEmptySubsequences: false)
        guard parts.count == 3, let head = Self.json(parts[0]), let claims = Self.json(parts[1]),
            head["alg"]?.text == method.rawValue, let signature = [UInt8](base64URL: Array(parts[2])),
            let name = claims["username"]?.text, let revision = claims["revision"]?.unsigned,
            let expiry = Self.time("exp", of: claims, orElse: .infinity), expiry > now,
            let start = Self.time("nbf", of: claims, orElse: 0), start <= now,
            let making = Self.time("iat", of: claims, orElse: 0), making <= now,
            key.verify(signature, over: Array(token.dropLast(parts[2].count + 1)))
        else { return nil }
        let identity = AuthIdentity(user: Array(name.utf8), revision: revision)
        state.withLock { state in
            guard state.keys.verifying === key else { return }  // changed meanwhile
            if state.remembered.count >= Self.rememberedMax { state.remembered.removeAll() }
            state.remembered[token] = Claims(identity: identity, expiry: expiry)
        }
        return identity
    }

    /// A claim that is a time (RFC 7519 §2): seconds, perhaps with a fraction. Nil for anything else; one
    /// that is missing or 0 says nothing.
    private static func time(_ name: String, of claims: JSONValue, orElse none: Double) -> Double? {
        guard let claim = claims[name] else { return none }
        return claim.number.map { $0 == 0 ? none : $0 }
    }

    private static func json(_ part: ArraySlice<UInt8>) -> JSONValue? {
        [UInt8](base64URL: Array(part)).flatMap(JSONValue.init(parsing:))
    }
}

extension [UInt8] {
    /// Base64 with the URL alphabet and without padding (RFC 7515 §2).
    var base64URL: [UInt8] {
        base64.compactMap { letter in
            switch letter {
            case UInt8(ascii: "+"): UInt8(ascii: "-")
            case UInt8(ascii: "/"): UInt8(ascii: "_")
            case UInt8(ascii: "="): nil
            default: letter
            }
        }
    }

    /// Nil for anything else.
    init?(base64URL text: [UInt8]) {
        var standard = text.map { letter in
            switch letter {
            case UInt8(ascii: "-"): UInt8(ascii: "+")
            case UInt8(ascii: "_"): UInt8(ascii: "/")
            case UInt8(ascii: "+"), UInt8(ascii: "/"), UInt8(ascii: "="): UInt8(ascii: "!")
            default: letter
            }
        }
        standard += [UInt8](repeating: UInt8(ascii: "="), count: (4 - standard.count % 4) % 4)
        self.init(base64: standard)
    }
}
