import DaemonConfiguration
import EtcdAPI
import FoundationEssentials
import HTTP
import Logging
import Net
import Peers
import Recovery
import SwiftProtobuf
import TLS
import Wire

/// The etcd through which the founders of a cluster find each other (--discovery-endpoints). A call
/// blocks the calling thread until the registry has answered or refused it, however long that is away.
struct Registry {
    struct Entry: Equatable {
        var key: String
        var value: String
        /// The revision of the first write of the entry. It gives the order of all entries.
        var revision: Int64
    }

    private static let pauseMax: Duration = .seconds(8)

    private let flags: ServerConfiguration.Discovery
    private let logger: Logger
    private let urls: [String]
    private let security: TLSIdentity?
    /// The token of the user after authentication.
    private var token: String?

    init(_ flags: ServerConfiguration.Discovery, logger: Logger) throws(BootError) {
        self.flags = flags
        self.logger = logger
        let credentials = flags.credentials
        let isSecure =
            !credentials.insecureTransport || credentials.insecureSkipTLSVerify
            || !credentials.trustedCAFile.isEmpty || !credentials.certificateFile.isEmpty
        let scheme = isSecure ? "https://" : "http://"
        urls = flags.endpoints.map { $0.contains("://") ? $0 : scheme + $0 }
        if let url = urls.first(where: { !BlockingCall.canDial($0) }) {
            throw BootError.configuration(
                "--discovery-endpoints: \(Secrets.hidden(inURLsOf: url)) is not host:port, or such a URL")
        }
        guard urls.contains(where: { $0.hasPrefix("https://") }) else {
            security = nil
            return
        }
        func given(_ text: String) -> String? { text.isEmpty ? nil : text }
        let settings = TLSSettings(
            certificateFile: given(credentials.certificateFile), keyFile: given(credentials.keyFile),
            peer: credentials.insecureSkipTLSVerify ? .anyone : .signed(by: given(credentials.trustedCAFile)),
            protocols: ["h2"])
        do throws(TLSError) {
            security = try TLSIdentity(.client, settings)
        } catch {
            throw BootError.cluster("--discovery-cert, --discovery-key, --discovery-cacert: \(error)")
        }
    }

    /// The entries whose keys begin with `prefix`, the oldest first.
    mutating func entries(below prefix: String) throws(BootError) -> [Entry] {
        var end = Array(prefix.utf8)
        end[end.count - 1] += 1  // prefixes end in a slash
        let request = RangeRequest.with { ($0.key, $0.rangeEnd) = (Data(prefix.utf8), Data(end)) }
        let bytes = try ask(.range, request.encoded)
        guard let answer = try? RangeResponse(serializedBytes: bytes) else {
            throw BootError.cluster("--discovery-endpoints: the answer to a Range cannot be read")
        }
        let entries = answer.kvs.map { pair in
            Entry(
                key: String(decoding: pair.key, as: UTF8.self),
                value: String(decoding: pair.value, as: UTF8.self), revision: pair.createRevision)
        }
        return entries.sorted { $0.revision < $1.revision }
    }

    mutating func put(_ key: String, _ value: String) throws(BootError) {
        let request = PutRequest.with { ($0.key, $0.value) = (Data(key.utf8), Data(value.utf8)) }
        _ = try ask(.put, request.encoded)
    }

    /// Asks one endpoint after the other until one answers.
    private mutating func ask(_ method: Method, _ request: [UInt8]) throws(BootError) -> [UInt8] {
        var pause = Duration.seconds(1)
        while true {
            var reasons: [String] = []
            var isRefused = true
            for url in urls {
                let hadToken = token != nil
                do throws(GRPCStatus) {
                    if !hadToken, !flags.credentials.user.isEmpty { try logIn(at: url) }
                    return try call(method, at: url, request)
                } catch {
                    // A token expires, and a registry that restarts forgets it.
                    token = nil
                    reasons.append("\(url): \(error.message)")
                    if hadToken || !Self.isRefusal(error.code) { isRefused = false }
                }
            }
            let reason = reasons.joined(separator: "; ")
            if isRefused { throw BootError.cluster("--discovery-endpoints: \(reason)") }
            logger.warning(
                "retry connecting to discovery service",
                metadata: ["error": "\(Secrets.hidden(inURLsOf: reason))", "backoff": "\(pause.goText)"])
            Thread.pause(for: pause)
            pause = min(pause * 2, Self.pauseMax)
        }
    }

    /// Whether the same call will fail again until the operator changes a flag or a permission.
    private static func isRefusal(_ code: GRPCCode) -> Bool {
        code == .invalidArgument || code == .permissionDenied
    }

    private mutating func logIn(at url: String) throws(GRPCStatus) {
        do throws(GRPCStatus) {
            let request = AuthenticateRequest.with { ($0.name, $0.password) = user }
            let answer = try call(.authenticate, at: url, request.encoded)
            token = (try? AuthenticateResponse(serializedBytes: answer))?.token
        } catch {
            // That code says that authentication is not enabled.
            if error.code != .failedPrecondition { throw error }
        }
    }

    private func call(_ method: Method, at url: String, _ request: [UInt8]) throws(GRPCStatus) -> [UInt8] {
        try BlockingCall.make(
            method.path, at: url, request, token: token, security: security,
            timeout: flags.dialTimeout + flags.requestTimeout)
    }

    /// `--discovery-user` may contain the password after a colon.
    private var user: (name: String, password: String) {
        let credentials = flags.credentials
        guard credentials.password.isEmpty, let colon = credentials.user.firstIndex(of: ":") else {
            return (credentials.user, credentials.password)
        }
        return (String(credentials.user[..<colon]), String(credentials.user[colon...].dropFirst()))
    }
}
