import Journal
import Raft
import Store

extension MembershipChange {
    /// The proposal for this change, a raftpb.ConfChange with this request id.
    package func proposal(id: UInt64) -> ConfigurationProposal {
        guard let kind = ConfigurationChange.Kind(rawValue: type) else {
            fatalError("A change of the configuration has the unknown type \(type).")
        }
        let change = ConfigurationChange(kind, member)
        let entry = ConfigurationEntry(id: id, change: change, context: context)
        return ConfigurationProposal(
            kind: .configurationChange, data: entry.data(kind: .configurationChange), change: change)
    }
}
