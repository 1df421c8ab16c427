import Drivers
import Journal
import MVCC
import Net
import Services
import Synchronization
import Telemetry
import Transfer

/// The answer to one call of Maintenance.Snapshot: the state of one revision as a bbolt file, which etcd's
/// tools read. A thread of low priority makes it while it is sent.
final class Backup: Sendable {
    /// A backup may take a quarter of a busy processor. That includes the sending, which an event loop does
    /// at the usual priority and which costs a third as much as the writing.
    private static let niceness: Int32 = 9

    private let id: UInt64
    private let keyspace: Keyspace
    private let directory: String
    private let disk: SystemDisk
    private let switchboard: Switchboard
    private let metrics: ServerMetrics
    private let copy: SnapshotCopy
    private let hasEnded = Atomic(false)
    /// The thread until it is joined.
    private let thread = Mutex<Thread?>(nil)

    /// Starts the thread. `id` is that of the waiting call. What a slow client has not taken yet is kept
    /// in `directory`.
    init(
        for id: UInt64, keyspace: Keyspace, directory: String, on disk: SystemDisk, switchboard: Switchboard,
        metrics: ServerMetrics
    ) throws(NetError) {
        self.id = id
        self.keyspace = keyspace
        self.directory = directory
        self.disk = disk
        self.switchboard = switchboard
        self.metrics = metrics
        copy = try SnapshotCopy(
            wakeReader: { switchboard.tell(waiterOf: id, .copied(id)) },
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
            send(try BoltView(of: keyspace.environment) { copy.isCancelled })
            metrics.disk.snapshotDuration.observe(MonotonicTime.now() - began)
        } catch {
            switchboard.tell(waiterOf: id, .performed(id, .failed("snapshot: \(error)")))
        }
        hasEnded.store(true, ordering: .releasing)
        switchboard.maintenanceBell.ring()
    }

    private func send(_ view: consuming BoltView) {
        switchboard.tell(waiterOf: id, .performed(id, .snapshot(copy, size: view.size)))
        let writer = BackupWriter(of: Int(view.size), to: copy, directory: directory, on: disk)
        do throws(TransferError) {
            try view.send(to: writer.append)
            do throws(DiskError) { try writer.finish() } catch { throw TransferError.journal(.disk(error)) }
            copy.end()
        } catch {
            copy.end(failure: "snapshot: \(error)")
        }
    }
}
