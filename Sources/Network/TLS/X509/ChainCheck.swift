/// Decides whether a certificate leads to a trusted one, by the rules of Go. Source: Go
/// crypto/x509/verify.go.
///
/// They differ from OpenSSL's in these points:
/// 1. Every trusted certificate is a root, also one that another has signed.
/// 2. An issuer is any certificate with the right subject and key. All of them are tried, and one good chain
///    is enough.
/// 3. The key usage of the leaf does not count. The extended key usage does, in the whole chain.
/// 4. Signatures with MD5 or SHA-1 do not count. A root's own signature is not looked at.
struct ChainCheck {
    /// The extended key usage that is required.
    enum Purpose: String {
        case server = "1.3.6.1.5.5.7.3.1"
        case client = "1.3.6.1.5.5.7.3.2"
    }

    private let roots: CertificatePool
    private let intermediates: CertificatePool
    private let purpose: Purpose
    private let now: Int64
    /// The other side chooses the intermediates, so the work that they cause is limited.
    private var attemptsLeft = 100

    private static let anyPurpose = "2.5.29.37.0"
    /// Larger keys take too long to check. Source: Go crypto/tls/handshake_client.go.
    private static let rsaBitsMax = 8192

    /// Throws unless the first of the presented certificates is trusted for `purpose`, and is valid for
    /// `host` if one is given. The others may be intermediate authorities, in any order. Returns the time at
    /// which the first certificate of the good chain expires.
    @discardableResult
    static func verify(
        _ presented: [Certificate], roots: CertificatePool, purpose: Purpose, host: String?, now: Int64
    ) throws(CertificateError) -> Int64 {
        guard let leaf = presented.first else { throw CertificateError("no certificate was presented") }
        if presented.contains(where: { $0.key.rsaBits ?? 0 > rsaBitsMax }) {
            throw CertificateError("certificate contains an RSA key larger than \(rsaBitsMax) bits")
        }
        try leaf.key.check()
        try leaf.checkValidity(at: now)
        if let host, !leaf.isValid(for: host) { throw leaf.mismatch(host) }
        var check = ChainCheck(
            roots: roots, intermediates: CertificatePool(presented.dropFirst()), purpose: purpose, now: now)
        if roots.contains(leaf) { return try check.checkComplete([leaf]) }
        return try check.complete([leaf])
    }

    private init(roots: CertificatePool, intermediates: CertificatePool, purpose: Purpose, now: Int64) {
        self.roots = roots
        self.intermediates = intermediates
        self.purpose = purpose
        self.now = now
    }

    /// Searches depth first for a good chain that begins with these certificates.
    private mutating func complete(_ chain: [Certificate]) throws(CertificateError) -> Int64 {
        let child = chain[chain.count - 1]
        let candidates =
            roots.possibleIssuers(of: child).map { ($0, true) }
            + intermediates.possibleIssuers(of: child).map { ($0, false) }
        // A fault in a chain of right signatures tells more than a wrong signature.
        var fault: CertificateError?
        var hint: String?
        for (issuer, isRoot) in candidates {
            attemptsLeft -= 1
            guard attemptsLeft >= 0 else {
                throw CertificateError(
                    "signature check attempts limit reached while verifying certificate chain")
            }
            if chain.contains(where: issuer.isSameAuthority) { continue }
            do throws(CertificateError) {
                try child.checkSignature(from: issuer)
            } catch {
                hint = hint ?? Self.hint(error, issuer)
                continue
            }
            do throws(CertificateError) {
                try check(issuer, above: chain, isRoot: isRoot)
                return try isRoot ? checkComplete(chain + [issuer]) : complete(chain + [issuer])
            } catch {
                if fault == nil || fault?.kind == .unknownAuthority { fault = error }
            }
        }
        throw fault
            ?? CertificateError(
                "certificate signed by unknown authority\(hint ?? "")", kind: .unknownAuthority)
    }

    private func check(_ issuer: Certificate, above chain: [Certificate], isRoot: Bool)
        throws(CertificateError)
    {
        try issuer.checkValidity(at: now)
        guard isRoot || issuer.extensions.isAuthority else {
            throw CertificateError("certificate is not authorized to sign other certificates")
        }
        if let limit = issuer.extensions.pathLength, chain.count - 1 > limit {
            throw CertificateError("too many intermediates for path length constraint")
        }
    }

    /// Checks what concerns a chain as a whole, from its leaf to its root, and returns when it expires.
    private func checkComplete(_ chain: [Certificate]) throws(CertificateError) -> Int64 {
        guard Policies.areValid(chain) else {
            throw CertificateError("no valid chains built: invalid policies")
        }
        for purposes in chain.map(\.extensions.purposes) where !purposes.isEmpty {
            guard purposes.contains(purpose.rawValue) || purposes.contains(Self.anyPurpose) else {
                throw CertificateError("certificate specifies an incompatible key usage")
            }
        }
        for (place, authority) in chain.enumerated() {
            guard let constraints = authority.extensions.constraints else { continue }
            for names in chain[..<place].compactMap(\.extensions.names) { try constraints.check(names) }
        }
        return chain.reduce(.max) { min($0, $1.notAfter) }
    }

    private static func hint(_ error: CertificateError, _ issuer: Certificate) -> String {
        let name = issuer.subject.commonName ?? issuer.subject.organization ?? ""
        return " (possibly because of \"x509: \(error.text)\" while trying to verify candidate authority "
            + "certificate \"\(name)\")"
    }
}

extension Certificate {
    /// Whether both have one subject, one key and the same names, so that a chain with both would be a loop.
    fileprivate func isSameAuthority(as other: Certificate) -> Bool {
        subject.encoded == other.subject.encoded && key.encoded == other.key.encoded
            && extensions.names?.encoded == other.extensions.names?.encoded
    }
}
