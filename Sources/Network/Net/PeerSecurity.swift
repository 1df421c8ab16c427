/// What the TLS of an open connection means for the next one of the same client.
package struct PeerSecurity: Sendable {
    /// The authority that has signed the client's certificate; empty without one.
    package var issuer = ""
    /// When that certificate expires, in seconds since 1970.
    package var expiry: Int64?
    /// Why the present authorities or revocations would refuse it.
    package var refusal: String?
    /// The authority of the server's certificate at the handshake, if that has another one now, which the
    /// client is not known to trust.
    package var formerAuthority: String?

    package init() {}
}
