import COpenSSL

/// The reason for which the certificates of the other side are not accepted.
struct Rejection: Error {
    let error: TLSError
    /// The result from which libssl derives the alert (RFC 8446 section 6.2) that Go's server would send.
    let code: Int32

    init(_ fault: CertificateError) {
        error = .untrusted(fault.text)
        code =
            switch fault.kind {
            case .unknownAuthority: X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY
            case .expired: X509_V_ERR_CERT_HAS_EXPIRED
            case .other: X509_V_ERR_CERT_REJECTED
            }
    }

    /// For a certificate that is trusted, and is refused by a setting.
    init(objection: TLSError) {
        error = objection
        code = X509_V_ERR_CERT_REJECTED
    }
}
