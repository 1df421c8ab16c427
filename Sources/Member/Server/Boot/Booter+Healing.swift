import DaemonConfiguration
import Journal
import Logging
import Net
import Raft
import Recovery
import Store

/// Says whether a member that has lost a part of its state may go on, and under which ids.
extension Booter {
    private static let roundPause = Duration.milliseconds(500)

    /// A member that has no WAL gets the id that a cluster of its members would be bootstrapped with.
    func consentToForce(_ survey: DirectorySurvey) -> DirectoryRecovery.Consent {
        if let identity = survey.identity { return .granted(.init(identity)) }
        let sole = survey.members.count == 1 ? survey.members[0].id : nil
        guard let own = NamedPeer(configuration).id(among: survey.members) ?? sole else { return .denied }
        return .granted(.init(LogMetadata(memberID: own, clusterID: clusterID(of: survey.members.map(\.id)))))
    }

    /// Probes the other members for a `HealingStart` until it has decided.
    func consentToHealing(_ survey: DirectorySurvey) -> DirectoryRecovery.Consent {
        var start = HealingStart(as: NamedPeer(configuration), in: MemberList(configuration))
        var reminder = Reminder(every: .seconds(10))
        defer { if reminder.hasTold { WaitReporter.tellSystemd("") } }
        while true {
            let responses = probe(start.peers(survey).flatMap(\.urls), .plain)
            if !survey.hasLog, (try? DurableLog.exists(in: directory.wal)) == true { return .surveyAgain }
            switch start.decide(survey, responses) {
            case .heal(let grant): return .granted(grant)
            case .wait(let awaited) where namePatience > .zero:
                if reminder.isDue(awaited) { report(awaited, survey) }
                Thread.pause(for: Self.roundPause)
            case .wait, .refuse: return .denied
            }
        }
    }

    private func report(_ awaited: String, _ survey: DirectorySurvey) {
        let headline = "the member has lost data, and waits for another member to heal from"
        logger.warning(
            "\(headline)",
            metadata: [
                "waiting-for": "\(awaited)", "error": "\(survey.loss?.text ?? "")",
                "advice": "mount the disk of the log, or start the others. \(Advice.lastResort)",
            ])
        WaitReporter.tellSystemd("\(headline): \(awaited)")
    }
}
