import DaemonConfiguration
import Gateway
import HTTP
import MemberCore
import Net
import Peers
import Store
import TLS
import Wire

/// The etcd through which the founders of a cluster find each other (--discovery-endpoints), asked over its
/// JSON gateway. Blocks the calling thread.
struct Registry {
    struct Entry: Equatable {
        var key: String
        var value: String
        /// The revision of the first write of the entry. It gives the order of all entries.
        var revision: Int64
    }

    private let flags: ServerConfiguration.Discovery
    private let urls: [String]
    private let security: TLSIdentity?
    /// The token of the user after authentication.
    private var token: String?

    init(_ flags: ServerConfiguration.Discovery) throws(BootError) {
        self.flags = flags
        let credentials = flags.credentials
        let scheme = credentials.insecureTransport ? "http://" : "https://"
        urls = flags.endpoints.map { $0.contains("://") ? $0 : scheme + $0 }
        guard urls.contains(where: { $0.hasPrefix("https://") }) else {
            security = nil
            return
        }
        func given(_ text: String) -> String? { text.isEmpty ? nil : text }
        let settings = TLSSettings(
            certificateFile: given(credentials.certificateFile), keyFile: given(credentials.keyFile),
            peer: credentials.insecureSkipTLSVerify ? .anyone : .signed(by: given(credentials.trustedCAFile)),
            protocols: ["http/1.1"])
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
        let request = JSONWriter.object { json in
            json.base64("key", Array(prefix.utf8))
            json.base64("range_end", end)
        }
        let answer = try ask("kv/range", request.bytes)
        guard case .array(let pairs)? = answer["kvs"] else { return [] }
        let entries = pairs.compactMap { pair -> Entry? in
            guard let key = pair["key"]?.text.flatMap(Base64.bytes),
                let value = Base64.bytes(pair["value"]?.text ?? ""),
                let revision = pair["create_revision"]?.text.flatMap({ Int64($0) })
            else { return nil }
            return Entry(
                key: String(decoding: key, as: UTF8.self), value: String(decoding: value, as: UTF8.self),
                revision: revision)
        }
        return entries.sorted { $0.revision < $1.revision }
    }

    mutating func put(_ key: String, _ value: String) throws(BootError) {
        let request = JSONWriter.object { json in
            json.base64("key", Array(key.utf8))
            json.base64("value", Array(value.utf8))
        }
        _ = try ask("kv/put", request.bytes)
    }

    private mutating func ask(_ path: String, _ body: [UInt8]) throws(BootError) -> JSONValue {
        if token == nil, !flags.credentials.user.isEmpty {
            let (name, password) = user
            let login = JSONWriter.object(.short) { json in
                json.text("name", name)
                json.text("password", password)
            }
            token = try post("auth/authenticate", login.bytes)["token"]?.text
        }
        return try post(path, body)
    }

    /// `--discovery-user` may contain the password after a colon.
    private var user: (name: String, password: String) {
        let credentials = flags.credentials
        guard credentials.password.isEmpty, let colon = credentials.user.firstIndex(of: ":") else {
            return (credentials.user, credentials.password)
        }
        return (String(credentials.user[..<colon]), String(credentials.user[colon...].dropFirst()))
    }

    /// Asks one endpoint after the other until one answers.
    private func post(_ path: String, _ body: [UInt8]) throws(BootError) -> JSONValue {
        var reasons: [String] = []
        var headers = [WebHeader("Content-Type", "application/json")]
        if let token { headers.append(WebHeader("Authorization", token)) }
        for url in urls {
            let answer = ClusterInquiry.ask(
                "POST", "/v3/" + path, of: [url], headers: headers, body: body, security: security,
                timeout: flags.dialTimeout + flags.requestTimeout)
            switch answer[url] {
            case .success(let response):
                if response.status == 200, let value = JSONValue(parsing: response.body) { return value }
                let text = JSONValue(parsing: response.body)?["message"]?.text
                reasons.append("\(url): \(text ?? "status \(response.status)")")
            case .failure(let error): reasons.append("\(url): \(error)")
            case nil: reasons.append("\(url): no answer")
            }
        }
        throw BootError.cluster("--discovery-endpoints: \(reasons.joined(separator: "; "))")
    }
}
