import DaemonConfiguration
import Journal
import MVCC
import Raft
import Recovery
import RunningMember
import Telemetry

/// Ends the process when a worker fails, as the `FailurePolicy` says: it heals, or tells the operator what to
/// do.
struct FailureEnd: Sendable {
    private let policy: FailurePolicy
    private let localID: MemberID
    private let fatal: FatalError
    /// Says how to replace this member.
    private let replacement: Replacement
    private let healing: HealingThread?

    init(
        _ policy: FailurePolicy, of localID: MemberID, _ configuration: ServerConfiguration,
        _ fatal: FatalError, _ healing: HealingThread?
    ) {
        (self.policy, self.localID, self.fatal, self.healing) = (policy, localID, fatal, healing)
        replacement = Replacement(of: localID, configuration)
    }

    func callAsFunction(_ failure: MemberFailure) -> Never {
        if case .heal(let damage) = policy.consequence(of: failure) { healing?.found(damage) }
        fatal(text(of: failure))
    }

    private func proof(of loss: LogLoss) -> String { loss.proof(at: localID) }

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
        case .databaseNotRead(let error),
            .databaseNotWritten(let error) where error.isDamage:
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
