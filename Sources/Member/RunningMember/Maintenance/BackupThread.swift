import Journal
import MVCC
import Net
import Recovery
import Services
import Store
import Synchronization
import Telemetry
import Transfer

/// The answer to one call of Maintenance.Snapshot: the state of one revision as a bbolt file, which etcd's
/// tools read. A thread of low priority makes it while it is sent.
final class BackupThread: Sendable {
    /// A backup may take a quarter of a busy processor. That includes the sending, which an event loop does
    /// at the usual priority and which costs a third as much as the writing.
    private static let niceness: Int32 = 9

    private let id: UInt64
    private let links: MemberLinks
    private let disk: SystemDisk
    private let copy: SnapshotCopy
    private let hasEnded = Atomic(false)
    /// The thread until it is joined.
    private let thread = Mutex<Thread?>(nil)

    private var switchboard: Switchboard { links.switchboard }

    /// Starts the thread. `id` is that of the waiting call.
    init(for id: UInt64, _ links: MemberLinks) throws(NetError) {
        // An event loop reads what a slow client has not taken yet, so that stays in the page cache.
        let disk = SystemDisk(pacer: links.backlogs.pacer)
        (self.id, self.links, self.disk) = (id, links, disk)
        copy = try SnapshotCopy(
            wakeReader: { links.switchboard.tell(waiterOf: id, .copied(id)) },
            close: { disk.close(OpenFile(descriptor: $0, path: "")) })
        try thread.withLock { thread throws(NetError) in thread = try Thread(name: "backup") { self.run() } }
    }

    /// True when the thread has nothing left to do. It rings the bell of the maintenance thread then.
    var isWritten: Bool { hasEnded.load(ordering: .acquiring) }

    /// Makes the thread end soon.
    func cancel() { copy.cancel() }

    /// Waits for the end of the thread.
    func join() { thread.withLock { $0.take() }?.join() }

    private func run() {
        Thread.standBack(by: Self.niceness)
        let began = MonotonicTime.now()
        do throws(TransferError) {
            send(try BoltView(of: links.store.keyspace.environment) { copy.isCancelled })
            links.metrics.disk.snapshotDuration.observe(MonotonicTime.now() - began)
        } catch {
            switchboard.tell(waiterOf: id, .performed(id, .failed("snapshot: \(error)")))
        }
        hasEnded.store(true, ordering: .releasing)
        switchboard.maintenanceBell.ring()
    }

    private func send(_ view: consuming BoltView) {
        switchboard.tell(waiterOf: id, .performed(id, .snapshot(copy, size: view.size)))
        let writer = BackupWriter(
            of: Int(view.size), to: copy, directory: links.volume.directory.snapshots, on: disk)
        do throws(TransferError) {
            try view.send(to: writer.append)
            do throws(DiskError) { try writer.finish() } catch { throw TransferError.journal(.disk(error)) }
            copy.end()
        } catch {
            copy.end(failure: "snapshot: \(error)")
        }
    }
}
