import HTTP
import Net
import TLS

/// Why a request to another member has no answer.
package enum PeerRequestError: Error, Equatable, Sendable, CustomStringConvertible {
    /// No `http://host:port` or `https://host:port`.
    case badURL(String)
    case net(NetError)
    /// The connection did not become secure.
    case tls(TLSError)
    /// The URL is https, and this member has no certificates for that.
    case noSecurity
    case timeout
    /// The connection was lost before the answer was whole.
    case closed
    /// TLS has ended the connection, for this reason.
    case ended(String)
    /// The answer is not valid HTTP.
    case malformed(String)
    /// The body of the answer is larger than the limit.
    case tooLarge

    init(_ error: HTTPClientError) {
        switch error {
        case .closed, .response(.truncated): self = .closed
        case .ended(let reason): self = .ended(reason)
        case .response(.headersTooLarge): self = .tooLarge
        case .response(.malformed(let what)): self = .malformed(what)
        }
    }

    package var description: String {
        switch self {
        case .badURL(let url): "unsupported peer URL \(url)"
        case .net(let error): "\(error)"
        case .tls(let error): "\(error)"
        case .noSecurity: "no TLS is set up for https peer URLs"
        case .timeout: "i/o timeout"
        case .closed: "EOF"
        case .ended(let reason): reason
        case .malformed(let what): "malformed HTTP response: \(what)"
        case .tooLarge: "response body too large"
        }
    }
}
