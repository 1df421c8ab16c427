import Backend
import MVCC
import MemberCore
import Net
import Raft
import Replication
import Store

/// Takes the locks of both workers for an event loop that goes the `ShortPath`, and never waits for them.
final class ShortPathDriver: Sendable {
    let replica: SharedWorker<ReplicaDriver>
    let apply: SharedWorker<ApplyDriver>
    private let switchboard: Switchboard
    private let backlogs: Backlogs

    init(
        switchboard: Switchboard, replica: SharedWorker<ReplicaDriver>, apply: SharedWorker<ApplyDriver>,
        backlogs: Backlogs
    ) {
        self.switchboard = switchboard
        self.replica = replica
        self.apply = apply
        self.backlogs = backlogs
    }

    /// Handles the proposal for the event loop of that number. Does nothing and returns nil when the request
    /// has to go through the mailboxes.
    ///
    /// The event loop has to treat the result like a message from its mailbox. The result is empty when the
    /// apply thread is busy: that thread then applies the entry, and sends the answer.
    func take(_ proposals: [ProposedEntry], for loop: Int) -> AppliedBatch? {
        guard ShortPath.suits(proposals, backlogs) else { return nil }
        let isCold = backlogs.keyspace.environment.cache.isCold
        if isCold, Entry(id: .zero, kind: .normal, data: proposals[0].data).readsRecords { return nil }
        let taken: AppliedBatch?? = replica.workIfFree { driver in
            let isMailWaiting = !switchboard.replica.isEmpty || !switchboard.apply.isEmpty
            guard driver.beginShortPath(proposals, isMailWaiting: isMailWaiting) else { return nil }
            let batch = apply.workIfFree { $0.turn(for: driver.worker.shortPath.decided, answering: loop) }
            driver.endShortPath(isApplied: batch != nil)
            return batch ?? AppliedBatch()
        }
        return taken ?? nil
    }
}
