import CPlatform
import Glibc
import MVCC
import Net
import Services
import Telemetry
import Transfer

/// The thread for calls that read the whole database: hashes and the snapshot stream's copy.
struct MaintenanceThread {
    private let keyspace: Keyspace
    private let directory: DataDirectory
    private let switchboard: Switchboard
    private let metrics: ServerMetrics
    private var isStopping = false

    init(
        keyspace: Keyspace, directory: DataDirectory, switchboard: Switchboard, metrics: ServerMetrics
    ) {
        self.keyspace = keyspace
        self.directory = directory
        self.switchboard = switchboard
        self.metrics = metrics
    }

    /// Runs until told to stop.
    mutating func run() {
        var batch: [MaintenanceInput] = []
        while !isStopping {
            switchboard.maintenanceBell.wait()
            switchboard.maintenance.drain(into: &batch)
            for input in batch {
                switch input {
                case .perform(let id, .defragment):
                    switchboard.deliver(.defragment(id: id), to: switchboard.flush)
                case .perform(let id, .snapshot):
                    // The flush comes first, so that the copy contains every acknowledged write.
                    switchboard.deliver(.forCopy(id: id), to: switchboard.flush)
                case .flushed(let id): perform(.snapshot, for: id)
                case .perform(let id, let operation): perform(operation, for: id)
                case .stop: isStopping = true
                }
            }
            batch.removeAll(keepingCapacity: true)
        }
    }

    private func perform(_ operation: MaintenanceOperation, for id: UInt64) {
        let began = MonotonicTime.now()
        let result = perform(operation)
        measure(result, MonotonicTime.now() - began)
        switchboard.tell(waiterOf: id, .performed(id, result))
    }

    private func measure(_ result: MaintenanceResult, _ time: Duration) {
        switch result {
        case .hash: metrics.keyspace.hashDuration.observe(time)
        case .hashKV: metrics.keyspace.hashRevisionDuration.observe(time)
        case .snapshot: metrics.disk.snapshotDuration.observe(time)
        default: break
        }
    }

    private func perform(_ operation: MaintenanceOperation) -> MaintenanceResult {
        do throws(MVCCError) {
            switch operation {
            case .hash: return .hash(try keyspace.hash())
            case .hashKV(let revision):
                let answer = try keyspace.hashKV(revision: revision)
                return .hashKV(
                    hash: answer.hash, compactRevision: answer.compactRevision,
                    hashRevision: answer.hashRevision)
            case .snapshot: return copy()
            case .defragment:
                preconditionFailure(
                    "The maintenance thread was asked to defragment, which only the flush thread can do.")
            }
        } catch .compacted {
            return .compacted
        } catch .futureRevision {
            return .futureRevision
        } catch {
            return .failed(describe(error))
        }
    }

    /// Writes the state of one revision as a bbolt file, which etcd's tools read. The file has no name, so
    /// that a crash leaves no copy behind.
    private func copy() -> MaintenanceResult {
        let descriptor = unsafe platform_open_unnamed(directory.snapshots)
        guard descriptor >= 0 else { return .failed("snapshot: \(text(of: -descriptor))") }
        keyspace.beginDump()
        defer { keyspace.endDump() }
        let (environment, path) = (keyspace.environment, directory.snapshots)
        // Only a new thread can have a lower priority, because it cannot be raised again.
        let writing = Meanwhile("backup") { () throws(TransferError) in
            platform_thread_stand_back()
            return try BoltExport.write(environment, to: descriptor, path: path)
        }
        do throws(TransferError) {
            let size = try writing.value()
            return .snapshot(
                SnapshotCopy(descriptor: descriptor, size: size) { unsafe platform_close_file($0, "") })
        } catch {
            close(descriptor)
            return .failed("snapshot: \(error)")
        }
    }
}
