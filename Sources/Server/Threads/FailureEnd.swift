import Journal
import MemberCore
import Raft
import Store

/// Ends the process when a worker fails, and tells the operator what to do.
struct FailureEnd: Sendable {
    let localID: MemberID
    let fatal: FatalError
    /// Says how to replace this member.
    let replacement: Replacement

    func callAsFunction(_ failure: MemberFailure) -> Never { fatal(text(of: failure)) }

    private func reason(_ error: JournalError) -> String {
        if case .disk(let failure) = error { Space.describe(failure) } else { describe(error) }
    }

    private func text(of failure: MemberFailure) -> String {
        switch failure {
        case .logLost(let loss):
            "member \(localID.hex) has acknowledged entries up to index \(loss.acknowledged.rawValue) to "
                + "the leader \(loss.leader.hex), but its log ends at \(loss.last.rawValue): its --data-dir "
                + "was emptied or is an old copy. It must not vote any more; \(replacement.text)"
        case .logNotWritten(let error):
            "the log could not be written: \(reason(error)). What is on the disk is unknown now, so "
                + "the member ends. Check the disk and its free space, and start the member again, which "
                + "checks the log"
        case .logNotClosed(let error):
            "the log could not be closed: \(describe(error)). Check the disk and its free space "
                + "before the next start, which checks the log"
        case .databaseNotRead(let error):
            "the database could not be read: \(describe(error)). Check the disk and start the member "
                + "again; if the database is damaged, replace the member"
        case .entryNotApplied(let error): "\(error)"
        case .snapshotNotInstalled(let path, let error):
            "snapshot \(path) could not be installed: \(error). Check the disk and its "
                + "free space, and start the member again"
        }
    }
}
