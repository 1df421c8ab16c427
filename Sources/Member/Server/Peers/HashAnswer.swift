import HTTP
import Store
import Supervision
import Wire

/// The answer of `/members/hashkv`.
enum HashAnswer: Equatable {
    /// `revision` is the member's current one.
    case hash(KeysHash, revision: Int64)
    /// The text of status 400.
    case refused(String)

    /// The revision in the body of a request, `{"revision":N}`. It is 0, which means the current one, when
    /// left out.
    static func revision(ofRequest body: [UInt8]) -> Int64? {
        guard let value = JSONValue(parsing: body), case .object = value else { return nil }
        return value["revision"]?.integer ?? 0
    }

    static func request(revision: Int64) -> [UInt8] {
        JSONWriter.object { $0.number("revision", revision) }.bytes
    }

    var response: WebResponse {
        switch self {
        case .refused(let text): return .text(400, text)
        case .hash(let hash, let revision):
            let json = JSONWriter.object { json in
                json.object("header") { $0.number("revision", revision) }
                json.number("hash", omitEmpty: hash.hash)
                json.number("compact_revision", omitEmpty: hash.compactRevision)
                json.number("hash_revision", omitEmpty: hash.hashRevision)
            }
            return WebResponse(
                status: 200, headers: [WebHeader("Content-Type", "application/json")],
                body: json.bytes)
        }
    }

    /// Nil when the response is neither a hash nor a refusal. etcd up to 3.5 does not say at which revision
    /// it has hashed; that is then the one that was `asked` for, or else its current one.
    init?(_ response: WebResponse, asked: Int64) {
        if response.status == 400 {
            self = .refused(String(decoding: response.body, as: UTF8.self))
            return
        }
        guard response.status == 200, let value = JSONValue(parsing: response.body),
            let hash = UInt32(exactly: value["hash"]?.integer ?? 0)
        else { return nil }
        let revision: Int64 = value["header"]?["revision"]?.integer ?? 0
        let told: Int64 = value["hash_revision"]?.integer ?? 0
        let hashed: Int64 = [told, asked].first { $0 != 0 } ?? revision
        self = .hash(
            KeysHash(
                hash: hash, compactRevision: value["compact_revision"]?.integer ?? 0, hashRevision: hashed),
            revision: revision)
    }
}
