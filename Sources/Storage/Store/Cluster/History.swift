import MVCC
import Raft

/// Tells the data of a cluster from that of earlier clusters with the same ids (docs/protocol/peers.md).
///
/// The lineage exists only from the first request on, and never in data of etcd. The origin closes both gaps.
/// A restore derives it from the keys of the backup. A cluster without a lineage draws one, and announces it
/// in its log.
package struct History: Equatable, Sendable {
    package var lineage: Lineage
    /// 0 if there is none. Nil for a member of a release that does not know origins.
    package var origin: UInt64?

    /// Set in an origin that every member must have: it is that of a restore, and no etcd has run since.
    static let restoredBit: UInt64 = 1 << 63

    package init(lineage: Lineage, origin: UInt64?) { (self.lineage, self.origin) = (lineage, origin) }

    /// The origin as it is compared and announced, or nil if there is none.
    package var name: UInt64? { origin.map { $0 & ~Self.restoredBit }.flatMap { $0 == 0 ? nil : $0 } }

    /// Whether anything tells it from another history.
    package var isNamed: Bool { lineage.isKnown || name != nil }

    /// Whether it has its name, and waits for no request.
    package var isSettled: Bool { isNamed && !lineage.isPending }

    /// Whether the two are certainly different. Members of such histories must exchange nothing.
    package func contradicts(_ other: History) -> Bool {
        if lineage.isKnown, other.lineage.isKnown { return lineage != other.lineage }
        if let name, let otherName = other.name { return name != otherName }
        guard let origin, let otherOrigin = other.origin else { return false }
        return (origin | otherOrigin) & Self.restoredBit != 0
    }
}

extension History {
    private static let (lineageHeader, originHeader) = ("X-Cluster-Lineage", "X-Cluster-Origin")

    /// Reads `headers`. Nil if the sender has told nothing.
    package init?(header: (String) -> String?) {
        let number = { (text: String?) in text.flatMap { UInt64($0, radix: 16) } }
        let (lineage, origin) = (number(header(Self.lineageHeader)), number(header(Self.originHeader)))
        if lineage == nil, origin == nil { return nil }
        self.init(lineage: lineage.map(Lineage.init) ?? .unknown, origin: origin)
    }

    /// The HTTP headers by which a member tells it. etcd has neither of them.
    package var headers: [(name: String, value: String)] {
        [(Self.lineageHeader, lineage.isKnown ? lineage.rawValue : nil), (Self.originHeader, origin)]
            .compactMap { name, number in number.map { (name, String($0, radix: 16)) } }
    }
}

extension StoredState {
    /// As far as it is stored. The origin of a restore is derived when its keys are loaded.
    package var history: History { History(lineage: stamp?.lineage ?? .unknown, origin: stamp?.origin ?? 0) }

    /// Whether etcd's etcdutl has made this state, and no entry has followed. It has keys, although its log
    /// has only the entries that add the members.
    package func isRestoredByEtcd(beside keyspace: Keyspace) -> Bool {
        stamp == nil && keyspace.currentRevision > 1 && consistentTerm.rawValue <= 1
            && consistentIndex.rawValue == members.count
    }

    /// `history`, with the origin of a restore that no request has followed yet.
    ///
    /// It is derived here and not by the restore, because that may have been made by etcd's etcdutl.
    func history(beside keyspace: Keyspace) throws(MVCCError) -> History {
        guard isRestoredByEtcd(beside: keyspace) || history == History(lineage: .restored, origin: 0) else {
            return history
        }
        let selection = try keyspace.beginWrite().select(.all)
        defer { selection.release() }
        var checksum = ContentChecksum()
        for position in selection.matches.indices { try selection.withRecord(position) { checksum.add($0) } }
        let origin = UInt64(keyspace.currentRevision) << 32 | UInt64(checksum.value)
        return History(lineage: .restored, origin: origin | History.restoredBit)
    }
}
