import MVCC
import Net
import Replication

/// Handles a lone request from end to end on its event loop, which does the work of the replica thread and of
/// the apply thread for it.
///
/// Otherwise a Put changes threads three times (loop, replica, apply, loop), and each change costs a wake-up:
/// 266 us of processor per Put of one client instead of 228 (h2load -c1 -m1 on a virtual machine).
/// `tools/compare-with-etcd --only lone` shows a Put beside its bare system calls.
///
/// The event loop reads no sockets while it syncs the log and applies the entry. So it does this only
///
/// 1. in a pass that served one connection and did nothing else (`LoopThread`),
/// 2. for a single proposal that is small and quickly applied (`Engine.propose`),
/// 3. on a member that decides alone, with a disk that syncs within a millisecond (`ReplicaWorker.isBrisk`),
/// 4. when no other thread uses or waits for the log or the state, and the flush thread is not behind.
///
/// Two costs remain: requests that arrive on this event loop during the sync wait for it, and the first write
/// to a disk that has become slow blocks the loop.
final class ShortPath: Sendable {
    let replica: SharedWorker<ReplicaWorker>
    let apply: SharedWorker<ApplyWorker>
    private let switchboard: Switchboard
    private let keyspace: Keyspace

    /// Bytes of the proposal.
    static let bytesMax = 32 * 1024

    init(
        switchboard: Switchboard, replica: SharedWorker<ReplicaWorker>, apply: SharedWorker<ApplyWorker>,
        keyspace: Keyspace
    ) {
        self.switchboard = switchboard
        self.replica = replica
        self.apply = apply
        self.keyspace = keyspace
    }

    /// Handles the proposal for the event loop of that number. Does nothing and returns nil when the request
    /// has to go through the mailboxes.
    ///
    /// The event loop has to treat the result like a message from its mailbox. The result is empty when the
    /// apply thread is busy: that thread then applies the entry, and sends the answer.
    func take(_ proposals: [ProposedEntry], for loop: Int) -> AppliedBatch? {
        guard proposals.count == 1, proposals[0].data.count <= Self.bytesMax, !keyspace.isOverfull else {
            return nil
        }
        let taken: AppliedBatch?? = replica.workIfFree { worker in
            // Inputs in the mailboxes come first, and belong to the other threads.
            guard worker.isBrisk, switchboard.replica.isEmpty, switchboard.apply.isEmpty else { return nil }
            worker.turn(for: proposals)
            // While the replica is locked no other thread sends committed entries to the apply thread. So the
            // entries are applied in their order either way.
            if let batch = apply.workIfFree({ $0.turn(for: worker.decided, answering: loop) }) {
                worker.forgetDecided()
                return batch
            }
            worker.passDecidedToApply()
            return AppliedBatch()
        }
        return taken ?? nil
    }
}
