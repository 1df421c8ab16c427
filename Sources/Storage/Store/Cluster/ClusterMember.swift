import Raft
import Wire

/// A member of the cluster.
package struct ClusterMember: Sendable, Equatable {
    package var id: MemberID
    package var peerURLs: [String]
    package var isLearner: Bool
    /// True for a learner that was added as a voter: the leader promotes it as soon as it keeps up. It is
    /// stored on every member, because the leader may change before that.
    package var becomesVoter: Bool
    /// True for a learner whose URLs were updated beside etcd (`Compatibility.isMistaken`).
    package var wasUpdated = false
    /// Empty until the member has published its attributes. Then it counts as started.
    package var name: String
    package var clientURLs: [String]

    package init(
        id: MemberID, peerURLs: [String], isLearner: Bool = false, becomesVoter: Bool = false,
        name: String = "", clientURLs: [String] = []
    ) {
        self.id = id
        self.peerURLs = peerURLs
        self.isLearner = isLearner
        self.becomesVoter = becomesVoter
        self.name = name
        self.clientURLs = clientURLs
    }

    package var isStarted: Bool { !name.isEmpty }

    /// The JSON of bucket `members`, of `/members` on the peer port and of configuration changes:
    /// `{"id":N,"peerURLs":[…],"isLearner":true,"becomesVoter":true,"name":"…","clientURLs":[…]}`, where
    /// all but the first two are left out at their defaults. Etcd does not know `becomesVoter` and
    /// `wasUpdated`, and passes them over.
    package var json: String { json(isPromote: false) }

    func json(isPromote: Bool) -> String {
        JSONWriter.object(.stored) { json in
            json.number("id", id.rawValue)
            if peerURLs.isEmpty { json.raw("peerURLs", "null") }
            json.texts("peerURLs", omitEmpty: peerURLs)
            json.flag("isLearner", omitEmpty: isLearner)
            json.flag("becomesVoter", omitEmpty: becomesVoter)
            json.flag("wasUpdated", omitEmpty: wasUpdated)
            json.text("name", omitEmpty: name)
            json.texts("clientURLs", omitEmpty: clientURLs)
            json.flag("isPromote", omitEmpty: isPromote)
        }.string
    }

    /// Reads what `json` writes; every field but the id may be missing. Nil for anything else.
    package init?(json bytes: [UInt8]) {
        guard let value = JSONValue(parsing: bytes) else { return nil }
        self.init(value)
    }

    init?(_ value: JSONValue) {
        guard let id = value["id"]?.unsigned else { return nil }
        self.init(
            id: MemberID(id), peerURLs: value["peerURLs"]?.texts ?? [],
            isLearner: value["isLearner"]?.flag ?? false, becomesVoter: value["becomesVoter"]?.flag ?? false,
            name: value["name"]?.text ?? "", clientURLs: value["clientURLs"]?.texts ?? [])
        wasUpdated = value["wasUpdated"]?.flag ?? false
    }

    /// The body of GET /members: an array by ascending id, and a line end.
    package static func list(_ members: [ClusterMember]) -> String {
        let sorted = members.sorted { $0.id < $1.id }
        return "[" + sorted.map(\.json).joined(separator: ",") + "]\n"
    }

    /// Reads the body of GET /members.
    package static func list(parsing bytes: [UInt8]) -> [ClusterMember]? {
        guard case .array(let values)? = JSONValue(parsing: bytes) else { return nil }
        let members = values.compactMap { ClusterMember($0) }
        return members.count == values.count ? members : nil
    }
}

extension MemberID {
    /// Lower-case hexadecimal without padding, as every text shows ids.
    package var hex: String { String(rawValue, radix: 16) }

    package init?(hex: some StringProtocol) {
        guard let value = UInt64(hex, radix: 16) else { return nil }
        self.init(value)
    }
}
