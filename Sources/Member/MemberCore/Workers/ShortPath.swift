import Invariants
import Pacing
import Replication

/// Handles a lone request from end to end on its event loop, which does the work of the replica thread and of
/// the apply thread for it.
///
/// Otherwise a Put changes threads three times (loop, replica, apply, loop), and each change costs a wake-up:
/// 266 us of processor per Put of one client instead of 228 (h2load -c1 -m1 on a virtual machine).
///
/// The event loop reads no sockets while it syncs the log and applies the entry. So it does this only
///
/// 1. in a pass that served one connection and did nothing else (`LoopThread`),
/// 2. for a single proposal that is small and quickly applied (`Engine.propose`), and reads no cold database,
/// 3. on a member that decides alone, with a disk that syncs within a millisecond (`writeTimeMax`),
/// 4. when no other thread uses or waits for the log or the state, and no backlog is at its bound.
///
/// Two costs remain: requests that arrive on this event loop during the sync wait for it, and the first write
/// to a disk that has become slow blocks the loop.
///
/// The steps of a driver: `suits`, `ReplicaWorker.beginShortPath`, the write that is due, `decided` to the
/// `ApplyWorker` if that is free, `ReplicaWorker.endShortPath`. It holds the replica worker throughout, so no
/// other committed entries are sent meanwhile, and the entries are applied in their order either way.
package struct ShortPath: Sendable {
    /// Bytes of the proposal.
    package static let bytesMax = 32 * 1024

    /// The longest mean time of a sync in nanoseconds: far above the time of an SSD, and far below what a
    /// client notices. The next sync may still take long, and starting a new segment takes a few
    /// milliseconds.
    package var writeTimeMax: Int64 = 1_000_000
    /// Committed entries and readers for the apply worker that were not sent to it, in their order.
    package private(set) var decided: [ApplyInput] = []
    /// Nanoseconds for a write and sync of the log: a moving mean of the last few.
    private var writeTime: Int64 = 0
    package private(set) var isUnderWay = false

    /// Whether these proposals may go the short path, as far as can be said without the workers.
    package static func suits(_ proposals: [ProposedEntry], _ backlogs: Backlogs) -> Bool {
        proposals.count == 1 && proposals[0].data.count <= bytesMax && backlogs.awaited == nil
    }

    mutating func synced(inNanoseconds time: Int64) { writeTime += (time - writeTime) / 8 }

    /// Returns false when the request has to go through the mailboxes.
    mutating func begin(isMailWaiting: Bool) -> Bool {
        invariant(!isUnderWay, "A request began the short path before the last one had ended it.")
        // Inputs in the mailboxes come first, and belong to the other threads.
        isUnderWay = !isMailWaiting && writeTime < writeTimeMax
        return isUnderWay
    }

    mutating func keep(_ input: consuming ApplyInput) { decided.append(input) }

    mutating func end(isApplied: Bool, into outbox: inout Outbox) {
        if !isApplied { for input in decided { outbox.send(.apply(input)) } }
        decided.removeAll(keepingCapacity: true)
        isUnderWay = false
    }
}
