import Invariants
import Raft
import Store

/// What every request tells the peers about this member.
package struct PeerIdentity: Sendable {
    package var member: MemberID
    package var cluster: UInt64
    /// The full version of the program, `3.7.1`.
    package var version: String
    /// The version that the member stands for at present (`Membership.toldVersion`).
    package var toldVersion: @Sendable () -> String
    /// That of its state; nil while there is none to be compared.
    package var history: @Sendable () -> History?
    /// The lowest cluster version this member can be part of, `3.0.0`.
    package var minimumVersion: String
    /// The URLs at which others reach this member (--initial-advertise-peer-urls).
    package var peerURLs: [String]

    package init(
        member: MemberID, cluster: UInt64, version: String, minimumVersion: String, peerURLs: [String],
        toldVersion: (@Sendable () -> String)? = nil, history: @escaping @Sendable () -> History? = { nil }
    ) {
        invariant(
            member.rawValue != 0, "The id of this member is 0, which other members take for no member.")
        self.member = member
        self.cluster = cluster
        self.version = version
        self.toldVersion = toldVersion ?? { version }
        self.history = history
        self.minimumVersion = minimumVersion
        self.peerURLs = peerURLs
    }
}

/// Another member and the URLs of its peer port.
package struct PeerAddress: Equatable, Sendable {
    package var id: MemberID
    /// They are tried in turn: after a failure the next URL is used.
    package var urls: [String]

    package init(id: MemberID, urls: [String]) {
        self.id = id
        self.urls = urls
    }
}
