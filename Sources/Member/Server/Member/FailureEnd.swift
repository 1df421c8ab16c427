import DaemonConfiguration
import Journal
import Raft
import Recovery
import RunningMember
import Store
import Telemetry

/// Ends the process when a worker fails, and tells the operator what to do. A member whose log has failed it
/// heals instead, where it can.
struct FailureEnd: Sendable {
    private let membership: Membership
    private let directory: DataDirectory
    private let fatal: FatalError
    /// Says how to replace this member.
    private let replacement: Replacement
    private let healing: HealingThread?
    /// False after a start with an empty data directory, which may be a mistake in the flags.
    private let hadLog: Bool

    init(
        _ start: Node.Start, in directory: DataDirectory, _ membership: Membership,
        _ configuration: ServerConfiguration,
        _ fatal: FatalError, _ healing: HealingThread?
    ) {
        self.membership = membership
        (self.directory, self.fatal) = (directory, fatal)
        replacement = Replacement(of: membership.localID, configuration)
        self.healing = configuration.mayHeal ? healing : nil
        hadLog = if case .restart = start { true } else { false }
    }

    private var localID: MemberID { membership.localID }

    func callAsFunction(_ failure: MemberFailure) -> Never {
        switch failure {
        case .logLost(let loss) where loss.contradicted != nil:
            // A member that is whole may have the only copy of writes, so its operator decides.
            if let healing, directory.hasKeptState(on: SystemDisk()) {
                healing.found(.state(reason: proof(of: loss)))
            }
        case .logLost(let loss) where hadLog && membership.members.canSpare(localID):
            healing?.found(.log(reason: proof(of: loss), nil))
        case .logDamaged(let reason, let promises): healing?.found(.log(reason: reason, promises))
        default: break
        }
        fatal(text(of: failure))
    }

    private func proof(of loss: LogLoss) -> String {
        if let index = loss.contradicted {
            return "member \(localID.hex) has committed another entry at index \(index.rawValue) than the "
                + "leader \(loss.leader.hex) has"
        }
        return "member \(localID.hex) has acknowledged entries up to index \(loss.acknowledged.rawValue) to "
            + "the leader \(loss.leader.hex), but its log ends at \(loss.last.rawValue)"
    }

    private func reason(_ error: JournalError) -> String {
        if case .disk(let failure) = error { Space.describe(failure) } else { "\(error)" }
    }

    private func text(of failure: MemberFailure) -> String {
        switch failure {
        case .logLost(let loss) where loss.contradicted != nil:
            "\(proof(of: loss)): its --data-dir is of an earlier cluster, or the others were restored or "
                + "went back to old copies. To keep its data, stop the others and start it once with "
                + "--force-new-cluster. To keep theirs, \(replacement.text)"
        case .logLost(let loss):
            "\(proof(of: loss)): its --data-dir was emptied or is an old copy. It must not vote any more; "
                + replacement.text
        case .logDamaged(let reason, _): "\(reason); \(replacement.text)"
        case .logNotWritten(let error):
            "the log could not be written: \(reason(error)). What is on the disk is unknown now, so "
                + "the member ends. Check the disk and its free space, and start the member again, which "
                + "checks the log"
        case .logNotClosed(let error):
            "the log could not be closed: \(error). Check the disk and its free space "
                + "before the next start, which checks the log"
        case .databaseNotRead(let error):
            "the database could not be read: \(error). Check the disk and start the member "
                + "again. If it cannot repair its database, replace the member, or save what is left with "
                + "`etcdutl snapshot export --salvage`"
        case .databaseNotWritten(let error):
            "the database could not be written: \(error). Nothing is lost, because the log has "
                + "all of it. Check the disk and start the member again"
        case .entryNotApplied(let error): "\(error)"
        case .snapshotNotInstalled(let path, let error):
            "snapshot \(path) could not be installed: \(error). Check the disk and its "
                + "free space, and start the member again"
        }
    }
}
