import EtcdClient
import Logging
import TLS

/// What the flags say of TLS, on both sides of the proxy.
extension ProxyOptions {
    /// Whether any of the members is asked over TLS.
    func speaksTLSToMembers(_ endpoints: [Endpoint]) -> Bool {
        let isGiven = !upstreamCertificate.isEmpty || !upstreamAuthorities.isEmpty || skipsVerification
        return endpoints.contains { $0.security == .secure || $0.security == .asGiven && isGiven }
    }

    /// Files that have changed are read again for the next connection.
    func upstreamSecurity(protocols: [String], _ logger: Logger) throws(ProxyFailure) -> TLSContext {
        let settings = TLSSettings(
            certificateFile: upstreamCertificate.given, keyFile: upstreamKey.given,
            peer: skipsVerification ? .anyone : .signed(by: upstreamAuthorities.given), protocols: protocols)
        do throws(TLSError) {
            let identity = try TLSIdentity(.client, settings)
            var credentials = try nameless(identity.current)
            return TLSContext(.client) {
                do throws(TLSError) {
                    if case .refused(let error) = identity.renew(atOnce: true) { throw error }
                    credentials = try nameless(identity.current)
                } catch {
                    logger.warning(
                        "the changed files of --cert, --key and --cacert are not used",
                        metadata: ["error": "\(error)"])
                }
                return credentials
            }
        } catch {
            throw Self.failure(error, certificate: "cert", key: "key", authorities: "cacert")
        }
    }

    private func nameless(_ credentials: TLSCredentials) throws(TLSError) -> TLSCredentials {
        // 1. Members may know users by the names in their certificates (--client-cert-auth).
        // 2. The proxy shows its own for all of its clients.
        // 3. A client without a token would be whoever is named there.
        guard let name = credentials.commonName, !name.isEmpty else { return credentials }
        throw TLSError.material(
            .certificate,
            "\(upstreamCertificate) has the common name \(name), and every client of the proxy "
                + "would act as that user: use a certificate without a common name")
    }

    /// What is shown to clients; nil: they speak without TLS.
    func clientSecurity(host: String) throws(ProxyFailure) -> TLSIdentity? {
        guard isSecure else { return nil }
        do throws(TLSError) {
            var pair = (certificate: certificateFile, key: keyFile)
            if certificateFile.isEmpty {
                pair = try SelfSigned.make(
                    in: dataDirectory + "/fixtures/proxy", hosts: host.isEmpty ? ["localhost"] : [host],
                    years: UInt(selfSignedYears))
            }
            var settings = TLSSettings(
                certificateFile: pair.certificate, keyFile: pair.key,
                peer: trustedCAFile.isEmpty ? .anyone : .signed(by: trustedCAFile),
                protocols: ["h2", "http/1.1"])
            settings.revocationListFile = revocationListFile.given
            settings.cipherSuites = cipherSuites
            settings.oldest = tlsMinVersion == "TLS1.3" ? .tls13 : .tls12
            settings.newest = tlsMaxVersion == "TLS1.2" ? .tls12 : nil
            return try TLSIdentity(.server, settings)
        } catch {
            throw Self.failure(
                error, certificate: "cert-file", key: "key-file", authorities: "trusted-ca-file")
        }
    }

    /// With the flag of the file that is no good.
    private static func failure(
        _ error: TLSError, certificate: String, key: String, authorities: String
    ) -> ProxyFailure {
        guard case .material(let part, let text) = error else { return ProxyFailure("TLS: \(error)") }
        let flag =
            switch part {
            case .certificate: certificate
            case .key: key
            case .authorities: authorities
            case .revocations: "client-crl-file"
            case .cipherSuites: "listen-cipher-suites"
            }
        return ProxyFailure("--\(flag): \(text)")
    }
}

extension String {
    /// Nil for an empty one.
    fileprivate var given: String? { isEmpty ? nil : self }
}
