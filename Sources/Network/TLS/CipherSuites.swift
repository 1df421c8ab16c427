import COpenSSL

/// The cipher suites of TLS 1.2 that are in use. As in Go, a setting chooses suites but not their order.
/// Source: Go crypto/tls/cipher_suites.go and defaults.go.
struct CipherSuites {
    /// Their IANA names, the preferred one first. Empty if only suites of TLS 1.3 were chosen.
    let names: [String]

    private static let defaults = [
        "AES_128_GCM_SHA256", "AES_256_GCM_SHA384", "CHACHA20_POLY1305_SHA256", "AES_128_CBC_SHA",
        "AES_256_CBC_SHA",
    ].flatMap { ["TLS_ECDHE_ECDSA_WITH_\($0)", "TLS_ECDHE_RSA_WITH_\($0)"] }

    /// The suites without forward secrecy, which must be asked for.
    private static let plainRSA = [
        "AES_128_GCM_SHA256", "AES_256_GCM_SHA384", "AES_128_CBC_SHA", "AES_256_CBC_SHA",
    ].map { "TLS_RSA_WITH_\($0)" }

    /// `chosen` is empty for the defaults.
    init(_ chosen: [String]) {
        // Go has two names without the hash at the end.
        let wanted = chosen.filter { !Self.isOfTLS13($0) }.map {
            $0.hasSuffix("POLY1305") ? $0 + "_SHA256" : $0
        }
        let order = Self.defaults + Self.plainRSA
        names =
            chosen.isEmpty
            ? Self.defaults : order.filter(wanted.contains) + wanted.filter { !order.contains($0) }
    }

    /// The list in OpenSSL's notation.
    var libraryList: String {
        names.map { unsafe String(cString: OPENSSL_cipher_name($0)) }.filter { $0 != "(NONE)" }
            .joined(separator: ":")
    }

    /// HTTP/2 requires ephemeral keys and authenticated encryption (RFC 9113 section 9.2.2).
    static func isFitForHTTP2(_ name: String) -> Bool {
        let words = name.split(separator: "_")
        return isOfTLS13(name)
            || words.contains("ECDHE") && (words.contains("GCM") || words.contains("POLY1305"))
    }

    private static func isOfTLS13(_ name: String) -> Bool {
        name.hasPrefix("TLS_AES") || name == "TLS_CHACHA20_POLY1305_SHA256"
    }
}
