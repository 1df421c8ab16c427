import COpenSSL
import Net

/// What a session learns about the other side in its handshake.
extension TLSSession {
    /// Examines the certificates that the other side has sent. Returns nil if they are accepted.
    func examine(_ received: [OpaquePointer]) -> Rejection? {
        var presented: [Certificate] = []
        do throws(Rejection) {
            for place in unsafe received.indices {
                do throws(CertificateError) {
                    presented.append(unsafe try Certificate(received: received[place]))
                } catch {
                    throw Rejection(error)
                }
            }
            presented.first?.hideKeyUsageFromLibrary()
            guard credentials.verifiesPeer else { return nil }
            let end = try credentials.judge(presented, host: context.side == .client ? host : nil)
            unsafe openssl_resume_until(ssl, end)
            if credentials.settings.revocationListFile != nil {
                let serials = credentials.revocableSerials(of: presented)
                context.revocations.add(self, serials: serials, on: connection.loop)
            }
            return nil
        } catch {
            guard credentials.verifiesPeer else { return nil }
            rejection = error.error
            refusedName = presented.first?.subject.commonName
            return error
        }
    }

    package func peerSecurity() -> PeerSecurity? {
        guard context.side == .server, isSecure else { return nil }
        let present = context.credentials
        guard present !== laterCredentials ?? credentials, context.admitsJudgement(at: connection.loop.now)
        else { return security }
        laterCredentials = present
        defer { ERR_clear_error() }
        let chain = presentedChain
        func refusal(by judge: TLSCredentials) -> String? {
            do throws(Rejection) { _ = try judge.judge(chain, host: nil) } catch { return "\(error.error)" }
            return nil
        }
        // A resumed session lacks the intermediates, and so is refused by the old authorities too.
        let reason = chain.isEmpty ? nil : refusal(by: present)
        security.refusal = reason != nil && refusal(by: credentials) == nil ? reason : nil
        security.formerAuthority = nil
        // A client with a certificate of the new authority is taken to trust that.
        if let shown = credentials.leaf, let now = present.leaf, !shown.hasIssuer(of: now),
            chain.first?.hasIssuer(of: now) != true
        {
            security.formerAuthority = shown.issuer.title
        }
        return security
    }

    /// The certificates that a client has shown, its own first.
    private var presentedChain: [Certificate] {
        guard credentials.verifiesPeer, let leaf = unsafe SSL_get0_peer_certificate(ssl) else { return [] }
        var received = unsafe [leaf]
        if let stack = unsafe SSL_get_peer_cert_chain(ssl) {
            for place in unsafe 0..<OPENSSL_sk_num(stack) {
                if let each = unsafe OPENSSL_sk_value(stack, place) {
                    unsafe received.append(OpaquePointer(each))
                }
            }
        }
        return unsafe received.compactMap { unsafe try? Certificate(received: $0) }
    }

    /// The host that the client asks for (SNI), or nil.
    var askedHost: String? {
        unsafe SSL_get_servername(ssl, TLSEXT_NAMETYPE_host_name).map { unsafe String(cString: $0) }
    }
}
