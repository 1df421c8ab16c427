/// What one side of a TLS connection presents, and what it requires of the other side.
package struct TLSSettings: Equatable, Sendable {
    /// The requirement for the other side.
    package enum Peer: Equatable, Sendable {
        /// None: the server identifies its clients in another way, or the client skips the check.
        case anyone
        /// A certificate signed by one of those in a PEM file, or (nil) by one that the system trusts.
        case signed(by: String?)
    }

    /// Which certificates with a valid signature are accepted.
    package enum Names: Equatable, Sendable {
        case any
        /// Those whose subject has one of these common names.
        case common([String])
        /// Those that are valid for one of these hosts.
        case hosts([String])
    }

    package enum Version: Sendable { case tls12, tls13 }

    /// Identifies the setting that an error is about.
    package enum Part: Sendable { case certificate, key, authorities, revocations, cipherSuites }

    /// The PEM files of the own certificate, followed by those that signed it, and of its key. Both are set
    /// or none.
    package var certificateFile: String?
    package var keyFile: String?
    package var peer: Peer
    package var names = Names.any
    /// The host that the server's certificate must be valid for, or nil for the host of the connection.
    package var serverName: String?
    /// A file with revocation lists (DER or PEM). The certificates on them are refused.
    package var revocationListFile: String?
    /// The protocols for ALPN (RFC 7301), the preferred one first.
    package var protocols: [String]
    /// The cipher suites of TLS 1.2 by their IANA names; empty for the defaults. As in Go, those of TLS 1.3
    /// cannot be selected.
    package var cipherSuites: [String] = []
    package var oldest = Version.tls12
    /// Nil for the newest version.
    package var newest: Version?

    package init(
        certificateFile: String? = nil, keyFile: String? = nil, peer: Peer, protocols: [String] = ["h2"]
    ) {
        self.certificateFile = certificateFile
        self.keyFile = keyFile
        self.peer = peer
        self.protocols = protocols
    }

    /// All files that are read.
    var files: [String] {
        var files = [certificateFile, keyFile, revocationListFile]
        if case .signed(let authorities) = peer { files.append(authorities) }
        return files.compactMap(\.self)
    }
}
