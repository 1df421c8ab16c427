import Raft
import Wire

/// How much of the log a cluster kept when --force-new-cluster removed a member.
///
/// After any other removal the cluster has all that the member had committed. After this one the member may
/// have the last copy of acknowledged writes.
package struct ForcedRemoval: Equatable, Sendable {
    /// The last entry of the forced member's log. It is zero if etcd or an earlier release has forced it.
    package let kept: EntryID

    package init(kept: EntryID) { self.kept = kept }

    /// The context of the entry, and the value in bucket `members_removed`. etcd reads neither.
    package var bytes: [UInt8] { Array("forced \(kept.term.rawValue) \(kept.index.rawValue)".utf8) }

    /// Reads `bytes`.
    package init?(_ bytes: [UInt8]) {
        let words = String(decoding: bytes, as: UTF8.self).split(separator: " ")
        guard words.count == 3, words[0] == "forced", let term = UInt64(words[1]),
            let index = UInt64(words[2])
        else { return nil }
        kept = EntryID(term: Term(term), index: LogIndex(index))
    }

    /// The forced removals among these entries. Only --force-new-cluster removes a member without a request.
    package static func all(in entries: [Entry]) -> [MemberID: ForcedRemoval] {
        var removals: [MemberID: ForcedRemoval] = [:]
        for entry in entries where entry.kind == .configurationChange {
            // The span does not outlive the entry's data.
            guard let decoded = try? unsafe MembershipChange.decode(entry.data.span.bytes),
                case .remove(let id) = decoded.change, decoded.request == 0
            else { continue }
            let context = (try? Fields(decoding: entry.data))?.bytes(MembershipChange.contextNumber) ?? []
            removals[id] = ForcedRemoval(context) ?? ForcedRemoval(kept: .zero)
        }
        return removals
    }
}
