import Journal
import Logging
import MemberCore
import Net
import Peers
import Raft
import Store

extension LossAdvice {
    private static let denialsMax = 5

    /// A member that has no log gets the id that a cluster of its members would be founded with.
    func consentToForce(_ survey: DirectorySurvey) -> DirectoryRecovery.Consent {
        if let identity = survey.identity { return .granted(identity) }
        let sole = survey.members.count == 1 ? survey.members[0].id : nil
        guard let own = identity(among: survey.members) ?? sole else { return .denied }
        return .granted(LogMetadata(memberID: own, clusterID: clusterID(of: survey.members.map(\.id))))
    }

    /// The ids under which the member can heal from the others, unless they cannot do without it.
    ///
    /// The log has both ids, and so has the mark of a stop. Without them the database or a snapshot has that
    /// of the member, and only a running member can tell that of the cluster. This waits for one, as any
    /// start waits for a majority.
    func consentToHealing(
        _ survey: DirectorySurvey, logger: Logger, mayWait: Bool
    ) -> DirectoryRecovery.Consent {
        let (logged, stored) = (survey.identity, survey.members)
        let known = logged?.memberID ?? identity(among: stored)
        var (round, denials) = (0, 0)
        while true {
            let views = views(besides: stored).filter { !$0.members.isEmpty }
            if !survey.hasLog, (try? DurableLog.exists(in: directory.wal)) == true { return .surveyAgain }
            for view in views where view.clusterID == logged?.clusterID ?? view.clusterID {
                guard let own = known ?? identity(among: view.members),
                    view.members.contains(where: { $0.id == own }), view.members.canSpare(own)
                else { continue }
                return .granted(LogMetadata(memberID: own, clusterID: view.clusterID))
            }
            if !views.isEmpty {
                // Those that answer do not know this member, or need it. One that has just started may not
                // have applied all changes of the membership yet, so they are asked again.
                denials += 1
                if denials == Self.denialsMax { return .denied }
                Thread.pause(for: .milliseconds(500))
                continue
            }
            if let known, !stored.isEmpty {
                guard stored.canSpare(known) else { return .denied }
                if let logged { return .granted(logged) }
            } else if namedPeers.count < 2 {
                return .denied
            }
            guard mayWait else { return .denied }
            if round % 10 == 0 {
                logger.warning(
                    "the member has lost data, and waits for another member to heal from",
                    metadata: [
                        "error": "\(survey.loss?.text ?? "")",
                        "advice": "mount the disk of the log, or start the others. \(Self.lastResort)",
                    ])
            }
            round += 1
            Thread.pause(for: .seconds(1))
        }
    }
}
