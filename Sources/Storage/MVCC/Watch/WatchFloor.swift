import Synchronization

/// The first revision that a hub still has to read for its synced watchers.
///
/// 1. Revisions 10 and 11 are applied, and a compaction at 11, before an event loop reads them.
/// 2. Its synced watchers have seen everything up to 9. The change at 10 may be superseded now.
/// 3. If it were deleted, the watchers would miss it. If the read were refused, they would be cancelled,
///    which etcd never does to a watcher that keeps up.
/// So the hub holds the revision before its floor in `NeededRevisions`. Hubs move on within a pass of their
/// loop; one without watchers has no floor.
package final class WatchFloor {
    /// The first revision still to be read.
    private(set) var revision: Int64
    /// The replacement of the state (`Succession`) that the hub knows of.
    private(set) var succession: Int
    private let register: NeededRevisions
    private let ticket: NeededRevisions.Ticket

    init(_ revision: Int64, succession: Int, in register: NeededRevisions) {
        (self.revision, self.succession, self.register) = (revision, succession, register)
        ticket = register.hold(revision - 1)
    }

    func join(_ succession: Int) { self.succession = succession }

    /// The hub needs nothing below `revision`. A floor that falls does not bring back what is compacted.
    func move(to revision: Int64) {
        if revision != self.revision { register.move(ticket, to: revision - 1) }
        self.revision = revision
    }

    func release() { register.release(ticket) }
}

/// The numbers of the hubs that have watchers. Only these have to be told of new revisions.
///
/// 1. A hub joins, and reads the current revision: its first watcher begins behind it.
/// 2. The writer publishes a revision, and reads which hubs have joined.
/// Every thread sees the first step of each before its second. So either the hub reads the new revision, or
/// the writer finds the hub.
struct WatchAudience: ~Copyable {
    private let hubs = Atomic<UInt64>(0)

    func join(_ hub: Int) {
        hubs.bitwiseOr(1 << UInt64(hub), ordering: .sequentiallyConsistent)
        atomicMemoryFence(ordering: .sequentiallyConsistent)
    }

    func leave(_ hub: Int) {
        hubs.bitwiseAnd(~(1 << UInt64(hub)), ordering: .relaxed)
    }

    /// A bit for each hub that may not have seen what was published before.
    var present: UInt64 {
        atomicMemoryFence(ordering: .sequentiallyConsistent)
        return hubs.load(ordering: .relaxed)
    }
}
