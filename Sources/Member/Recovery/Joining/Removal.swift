import Raft
import Store

/// Judges by the reports of its peers whether a member was removed, and what only its data directory holds.
///
/// A forced start is the operator's order that the other members stop. So it is the only word of another
/// history that has an effect here, and the effect is that the member keeps its data.
package enum Removal: Equatable {
    /// No peer whose word counts has removed the member.
    case unconfirmed
    /// The cluster that has removed it has all of its data.
    case covered
    /// The text says what the directory holds, and which choices its operator has.
    case lastCopy(String)

    /// `reports` must have entered a table for `data`.
    package init(of data: Provenance, _ reports: PeerReports) {
        let running = reports.all.compactMap(\.running)
        let isStillListed = running.contains { data.owner.map($0.lists) == true }
        for case .foreign(.forced(let fork, let sharesMember)) in reports.all {
            // The old disk of a member that was replaced has no say in a cluster that runs.
            guard sharesMember || !isStillListed else { continue }
            let event = "--force-new-cluster has removed it from its cluster behind \(fork.text)"
            self = .lastCopy(Self.choice(about: data, after: event))
            return
        }
        self = running.contains(where: \.hasRemovedAsker) ? .covered : .unconfirmed
    }

    /// Tells an operator of data that may be the last copy of acknowledged writes.
    package static func choice(about data: Provenance, after event: String) -> String {
        "it holds \(data.last.map { "up to " + $0.text } ?? "damaged data"), and \(event). It may have the "
            + "last copy of acknowledged writes, which `etcdutl snapshot export` can save. "
            + Advice.forceOrGiveUp.text
    }
}
