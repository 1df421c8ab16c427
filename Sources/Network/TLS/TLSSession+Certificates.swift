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

    /// The host that the client asks for (SNI), or nil.
    var askedHost: String? {
        unsafe SSL_get_servername(ssl, TLSEXT_NAMETYPE_host_name).map { unsafe String(cString: $0) }
    }
}
