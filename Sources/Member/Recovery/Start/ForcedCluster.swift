import Journal
import Raft
import Store

/// The log after --force-new-cluster: all its entries, followed by some that remove the other members.
///
/// etcd drops the entries behind the stored commit index. But that index lags behind what was acknowledged,
/// and a request that was not answered may take effect in any case.
struct ForcedCluster {
    /// The last entry that stays as it is.
    let kept: EntryID
    /// The entries behind it.
    let added: [Entry]
    let removedCount: Int
    let hardState: HardState

    /// A member that is about to be removed may have the same URLs, so they are set last.
    private static let provisionalURL = "http://localhost:0"

    /// - Parameters:
    ///   - peerURLs: with which the member is added if it is none.
    ///   - entries: of the log, without holes, behind `base`.
    ///   - configuration: at `applied`, an index at or after `base` and at most the commit index.
    init(
        localID: MemberID, peerURLs: [String], base: EntryID, entries: [Entry], hardState: HardState,
        configuration: ConfigurationState, applied: LogIndex
    ) throws(BootError) {
        var (entries, members) = (entries, configuration)
        var keptCount = entries.count
        for (place, entry) in entries.enumerated() where entry.kind != .normal && entry.index > applied {
            if entry.index <= hardState.commit {
                members = try Self.applying(entry, to: members)
            } else {
                // It could remove this member, and no other change matters any more.
                entries[place] = Entry(id: entry.id, data: [])
                keptCount = min(keptCount, place)
            }
        }
        let others = members.members.filter { $0 != localID }
        var changes = others.map(MembershipChange.remove)
        if !members.members.contains(localID) {
            let newcomer = ClusterMember(id: localID, peerURLs: [Self.provisionalURL])
            changes = [.add(newcomer)] + changes + [.update(localID, peerURLs: peerURLs)]
        } else if !members.isVoter(localID) {
            changes.insert(.promote(localID), at: 0)
        }
        let last = entries.last?.id ?? base
        // A crash may have come between entries and the hard state of their term.
        var state = last.term > hardState.term ? HardState(term: last.term) : hardState
        state.commit = last.index + UInt64(changes.count)
        for (offset, change) in changes.enumerated() {
            let id = EntryID(term: state.term, index: last.index + UInt64(offset + 1))
            entries.append(Entry(id: id, kind: .configurationChange, data: Self.data(change, after: last)))
        }
        kept = entries[..<keptCount].last?.id ?? base
        added = Array(entries[keptCount...])
        removedCount = others.count
        self.hardState = state
    }

    private static func data(_ change: MembershipChange, after last: EntryID) -> [UInt8] {
        guard case .remove(let id) = change else { return change.proposal(id: 0).data }
        let context = ForcedRemoval(kept: last).bytes
        return ConfigurationEntry(id: 0, change: ConfigurationChange(.removeNode, id), context: context)
            .data(kind: .configurationChange)
    }

    /// A change that was refused when it was applied is refused here as well.
    static func applying(
        _ entry: Entry, to members: ConfigurationState
    ) throws(BootError) -> ConfigurationState {
        do {
            // The span does not outlive the entry's data.
            let decoded = unsafe try ConfigurationEntry(decoding: entry.data.span.bytes, kind: entry.kind)
            return (try? members.applying(decoded.change)) ?? members
        } catch {
            throw .database("configuration change at index \(entry.index.rawValue): \(error)")
        }
    }
}
