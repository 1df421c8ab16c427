import COpenSSL

/// The reasons for which there is no secure connection, in the words of Go, which users of etcd know.
package enum TLSError: Error, Equatable, CustomStringConvertible {
    /// A certificate, list or key from the configuration cannot be used.
    case material(TLSSettings.Part, String)
    /// This side has refused the certificate of the other one.
    case untrusted(String)
    /// The certificate of the other side has a valid signature, but is not valid for that host or address.
    case refused(String)
    /// The other side has ended the connection with an alert (RFC 8446 section 6).
    case alert(UInt8)
    /// The first bytes were not TLS: the other side does not encrypt.
    case notTLS
    /// The connection ended before the handshake was complete.
    case ended
    /// The handshake has taken too long.
    case timeout
    /// Another error, in the words of OpenSSL.
    case library(String)

    /// No trusted certificate has the name of the issuer.
    package static let unknownAuthority = untrusted("certificate signed by unknown authority")
    package static let noCertificate = library("client didn't provide a certificate")
    /// The certificate has none of the names in `TLSSettings.names`.
    package static let nameNotAllowed = refused("client certificate authentication failed")

    package var description: String {
        switch self {
        case .material(_, let text): text
        case .untrusted(let text): "tls: failed to verify certificate: x509: \(text)"
        case .refused(let text): text
        case .alert(let number): "remote error: tls: \(Self.alertText(number))"
        case .notTLS: "tls: first record does not look like a TLS handshake"
        case .ended: "EOF"
        case .timeout: "i/o timeout"
        case .library(let text): "tls: \(text)"
        }
    }

    /// The error of the last OpenSSL call on this thread.
    static var last: TLSError {
        let code = ERR_peek_error()
        let reason = ERR_GET_REASON(code)
        switch reason {
        case SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE: return .noCertificate
        case SSL_R_UNSUPPORTED_PROTOCOL: return .library("client offered only unsupported versions")
        case SSL_R_NO_APPLICATION_PROTOCOL:
            return .library("client requested unsupported application protocols")
        case SSL_R_NO_SHARED_CIPHER: return .library("no cipher suite supported by both client and server")
        case SSL_R_WRONG_VERSION_NUMBER, SSL_R_HTTP_REQUEST, SSL_R_HTTPS_PROXY_REQUEST,
            SSL_R_PACKET_LENGTH_TOO_LONG:
            return .notTLS
        case SSL_AD_REASON_OFFSET...SSL_AD_REASON_OFFSET + 255:
            return .alert(UInt8(reason - SSL_AD_REASON_OFFSET))
        default:
            if code == 0 { return .ended }
            return .library(
                unsafe ERR_reason_error_string(code).map { unsafe String(cString: $0) } ?? "error \(code)")
        }
    }

    private static func alertText(_ number: UInt8) -> String {
        switch number {
        case 10: "unexpected message"
        case 20: "bad record MAC"
        case 40: "handshake failure"
        case 42: "bad certificate"
        case 43: "unsupported certificate"
        case 44: "revoked certificate"
        case 45: "expired certificate"
        case 46: "unknown certificate"
        case 47: "illegal parameter"
        case 48: "unknown certificate authority"
        case 49: "access denied"
        case 50: "error decoding message"
        case 51: "error decrypting message"
        case 70: "protocol version not supported"
        case 71: "insufficient security level"
        case 80: "internal error"
        case 112: "unrecognized name"
        case 116: "certificate required"
        case 120: "no application protocol"
        default: "alert(\(number))"
        }
    }
}
