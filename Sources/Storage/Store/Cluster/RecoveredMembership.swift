import Raft
import Wire

/// Finds the members at a position of the log from those at an earlier one, as etcd does at its start.
///
/// The members in the database of an etcd may be wrong: `etcdctl snapshot restore` of 3.4 leaves the members
/// of the old cluster in it, that of 3.5 its raft configuration, and 3.5 forgot there that a learner had been
/// promoted.
package struct RecoveredMembership: Sendable, Equatable {
    package private(set) var members: [ClusterMember]
    package private(set) var removed: [MemberID]
    /// Text like `3.5.0`; nil where the source has none.
    package private(set) var clusterVersion: String?

    /// Nobody yet.
    package init() { (members, removed) = ([], []) }

    /// The members of a Raft configuration. If `known` contains a member more than once, the first one
    /// counts.
    package init(
        _ configuration: ConfigurationState, known: [ClusterMember], removed: [MemberID],
        clusterVersion: String?
    ) {
        members = configuration.members.map { id in
            var member = known.first { $0.id == id } ?? ClusterMember(id: id, peerURLs: [])
            member.isLearner = !configuration.isVoter(id)
            return member
        }
        self.removed = Set(removed).subtracting(configuration.members).sorted()
        self.clusterVersion = clusterVersion
    }

    /// Reads the v2 store of an etcd's `.snap` file; nil when it is none.
    package init?(etcdStore json: [UInt8]) {
        guard let root = JSONValue(parsing: json)?["Root"], let cluster = root.child("0") else { return nil }
        self.init()
        for (name, node) in cluster.child("members")?.children ?? [:] {
            guard let id = MemberID(hex: name), let raft = node.child("raftAttributes")?.content else {
                return nil
            }
            let attributes = node.child("attributes")?.content
            members.append(
                ClusterMember(
                    id: id, peerURLs: raft["peerURLs"]?.texts ?? [],
                    isLearner: raft["isLearner"]?.flag ?? false, name: attributes?["name"]?.text ?? "",
                    clientURLs: attributes?["clientURLs"]?.texts ?? []))
        }
        members.sort { $0.id < $1.id }
        removed = (cluster.child("removed_members")?.children ?? [:]).keys.compactMap { MemberID(hex: $0) }
        removed.sort()
        clusterVersion = cluster.child("version")?["Value"]?.text
    }

    /// Makes the changes of these entries, in their order.
    ///
    /// etcd refuses a learner beyond its limit when it applies the entry, and the log does not tell that
    /// limit. So a second learner counts only if it is among `stored`, the present and removed members of the
    /// database.
    package mutating func apply(_ entries: [Entry], stored: Set<MemberID>) {
        let membership = Membership(localID: MemberID(0), clusterID: 0)
        membership.restore(
            members: members, removed: removed, clusterVersion: nil,
            downgrade: DowngradeTarget(enabled: false, version: ""))
        for entry in entries where entry.kind == .configurationChange {
            // What was refused when it was applied, or cannot be read, changes nothing here either.
            guard let change = unsafe try? MembershipChange.decode(entry.data.span.bytes).change else {
                continue
            }
            if case .add(let member) = change, member.isLearner, !stored.contains(member.id),
                membership.members.contains(where: \.isLearner)
            {
                continue
            }
            _ = try? membership.apply(change)
        }
        (members, removed) = (membership.members, membership.removedIDs)
    }

    /// Raft's configuration of exactly these members.
    package var configuration: ConfigurationState {
        ConfigurationState(
            voters: members.filter { !$0.isLearner }.map(\.id),
            learners: members.filter(\.isLearner).map(\.id))
    }

    /// Copies names and client URLs from a later list of members, because other entries set them.
    package mutating func takeAttributes(from later: [ClusterMember]) {
        for place in members.indices {
            guard let known = later.first(where: { $0.id == members[place].id }), known.isStarted else {
                continue
            }
            (members[place].name, members[place].clientURLs) = (known.name, known.clientURLs)
        }
    }
}

/// A node of the v2 store.
extension JSONValue {
    var children: [String: JSONValue] {
        if case .object(let children)? = self["Children"] { children } else { [:] }
    }

    func child(_ name: String) -> JSONValue? { children[name] }

    /// Its value, which is JSON once more.
    fileprivate var content: JSONValue? { self["Value"]?.text.flatMap { JSONValue(parsing: Array($0.utf8)) } }
}
