import DaemonConfiguration
import EtcdAPI
import HTTP
import Logging
import MemberCore
import Net
import Peers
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
        let answer = try ask(.range, Array(prefix.utf8), end)
        let entries = Fields(answer).all(2).map(Fields.init).map { pair in
            Entry(key: pair.text(1), value: pair.text(5), revision: Int64(clamping: pair.numbers[2] ?? 0))
        }
        return entries.sorted { $0.revision < $1.revision }
    }

    mutating func put(_ key: String, _ value: String) throws(BootError) {
        _ = try ask(.put, Array(key.utf8), Array(value.utf8))
    }

    /// Asks one endpoint after the other until one answers. `first` and `second` are the fields 1 and 2.
    private mutating func ask(_ method: Method, _ first: [UInt8], _ second: [UInt8]) throws(BootError)
        -> [UInt8]
    {
        var pause = Duration.seconds(1)
        while true {
            var reasons: [String] = []
            var isRefused = true
            for url in urls {
                let hadToken = token != nil
                do throws(GRPCStatus) {
                    if !hadToken, !flags.credentials.user.isEmpty { try logIn(at: url) }
                    return try call(method, at: url, first, second)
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
            token = Fields(try call(.authenticate, at: url, Array(user.name.utf8), Array(user.password.utf8)))
                .text(2)
        } catch {
            // That code says that authentication is not enabled.
            if error.code != .failedPrecondition { throw error }
        }
    }

    private func call(_ method: Method, at url: String, _ first: [UInt8], _ second: [UInt8])
        throws(GRPCStatus) -> [UInt8]
    {
        var request: [UInt8] = []
        request.appendField(1, always: first)
        request.appendField(2, always: second)
        return try BlockingCall.make(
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

/// The fields of a message by their numbers, as far as it can be read.
private struct Fields {
    private(set) var numbers: [Int: UInt64] = [:]
    private var contents: [Int: [[UInt8]]] = [:]

    init(_ message: [UInt8]) {
        var cursor = WireCursor()
        // The span does not outlive `message`.
        while let field = try? unsafe cursor.next(in: message.span.bytes) {
            switch field.value {
            case .varint(let number): numbers[field.number] = number
            case .bytes(let range): contents[field.number, default: []].append(Array(message[range]))
            default: break
            }
        }
    }

    func all(_ number: Int) -> [[UInt8]] { contents[number] ?? [] }

    func text(_ number: Int) -> String { String(decoding: all(number).last ?? [], as: UTF8.self) }
}
