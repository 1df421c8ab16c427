import Journal
import Logging
import MemberCore
import Net
import Peers
import Raft
import Store

extension LossAdvice {
    private static let denialsMax = 5

    /// The ids under which the member can heal from the others, or nil if they cannot do without it.
    ///
    /// The log has both ids, and so has the mark of a stop. Without them the database or a snapshot has that
    /// of the member, and only a running member can tell that of the cluster. This waits for one, as any
    /// start waits for a majority.
    func identityForHealing(logger: Logger) -> LogMetadata? {
        let stopped = try? PromiseFile(.stopped, in: directory, on: SystemDisk()).read()
        let logged = stopped?.identity ?? LogSalvage(of: directory.wal).metadata
        let stored = storedMembers
        let known = logged?.memberID ?? identity(among: stored)
        var (round, denials) = (0, 0)
        while true {
            let views = views(besides: stored).filter { !$0.members.isEmpty }
            for view in views where view.clusterID == logged?.clusterID ?? view.clusterID {
                guard let own = known ?? identity(among: view.members),
                    view.members.contains(where: { $0.id == own }), Healing.canSpare(own, among: view.members)
                else { continue }
                return LogMetadata(memberID: own, clusterID: view.clusterID)
            }
            if !views.isEmpty {
                // Those that answer do not know this member, or need it. One that has just started may not
                // have applied all changes of the membership yet, so they are asked again.
                denials += 1
                if denials == Self.denialsMax { return nil }
                Thread.pause(for: .milliseconds(500))
                continue
            }
            if let known, !stored.isEmpty {
                guard Healing.canSpare(known, among: stored) else { return nil }
                if let logged { return logged }
            } else if namedPeers.count < 2 {
                return nil
            }
            if round % 10 == 0 {
                logger.warning(
                    "the member has lost data, and waits for another member to heal from",
                    metadata: [
                        "advice": "start the others. If they are lost, start with --self-healing=false"
                    ])
            }
            round += 1
            Thread.pause(for: .seconds(1))
        }
    }
}
