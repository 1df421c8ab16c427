import COpenSSL
import EtcdAPI
import Raft
import Wire

/// The request of an entry that may have a password in plain text, as etcd before 3.5 logs and needs it.
struct PasswordFields {
    /// Begins the random text that stands in the place of a password.
    static let withheld = Array("withheld:".utf8)

    let fields: Fields
    /// The number of the field with the hash in base64; nil for a login.
    let hashField: Int?

    /// Nil for the other kinds of requests.
    init?(_ request: EntryRequest, in bytes: borrowing RawSpan) {
        switch request.kind {
        case .authUserAdd: hashField = 4
        case .authUserChangePassword: hashField = 3
        case .authenticate: hashField = nil
        default: return nil
        }
        guard let fields = try? Fields(decoding: bytes, at: request.at) else { return nil }
        self.fields = fields
    }

    var password: [UInt8] { fields.bytes(2) }
    var isWithheld: Bool { password.starts(with: Self.withheld) && !fields.bytes(hashField ?? 0).isEmpty }

    /// The hash of `password` at etcd's default cost. Every member gets the same one for the same `seed`.
    static func hash(_ password: [UInt8], seed: [UInt8]) throws(Bcrypt.Refusal) -> [UInt8] {
        var digest = [UInt8](repeating: 0, count: Int(SHA256_DIGEST_LENGTH))
        unsafe SHA256(seed, seed.count, &digest)
        return try Bcrypt.hash(password, cost: 10, salt: Array(digest.prefix(Bcrypt.saltSize)))
    }
}

extension Entry {
    /// The same entry with no more of a password than its hash. It is equal on all members, and applying it
    /// lets the same passwords in.
    package var withoutPassword: Entry {
        // The span does not outlive the entry.
        let bytes = unsafe data.span.bytes
        guard kind == .normal, let request = try? EntryRequest(decoding: bytes), let number = request.kind,
            let found = PasswordFields(request, in: bytes), !found.password.isEmpty
        else { return self }
        var safe: [UInt8] = []
        safe.appendField(1, always: found.fields.bytes(1))
        // These are the options of a new user, or the letters of a token.
        if found.hashField != 3, found.fields.has(3) { safe.appendField(3, always: found.fields.bytes(3)) }
        if let field = found.hashField {
            let seed = found.fields.bytes(1) + request.id.bigEndianBytes
            let given = found.fields.bytes(field)
            // A password that cannot be hashed is refused, and so is a hash that is not in base64.
            let made = given.isEmpty ? (try? PasswordFields.hash(found.password, seed: seed))?.base64 : given
            safe.appendField(field, always: made ?? Array("?".utf8))
        }
        var (entry, cursor) = (self, WireCursor())
        entry.data = []
        while case let start = cursor.offset, let field = try? cursor.next(in: bytes) {
            if field.number == number.rawValue {
                entry.data.appendField(field.number, always: safe)
            } else {
                entry.data += data[start..<cursor.offset]
            }
        }
        return entry
    }
}
