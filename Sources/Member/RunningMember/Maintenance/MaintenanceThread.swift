import Journal
import MVCC
import Net
import Recovery
import Services
import Store
import Telemetry

/// The thread for calls that read the whole database: it computes hashes, counts keys by prefix, and starts
/// one backup at a time.
package struct MaintenanceThread {
    private let links: MemberLinks
    private var backup: BackupThread?
    /// The calls whose backups have not begun.
    private var waitingBackups: [UInt64] = []
    private var census = PrefixCensus()
    private var isStopping = false

    /// Further backups are refused.
    private static let waitingBackupsMax = 1024

    package init(_ links: MemberLinks) { self.links = links }

    private var keyspace: Keyspace { links.store.keyspace }
    private var switchboard: Switchboard { links.switchboard }
    private var metrics: ServerMetrics { links.metrics }

    /// Runs until told to stop.
    package mutating func run() {
        var batch: [MaintenanceInput] = []
        while !isStopping {
            switchboard.maintenanceBell.wait()
            switchboard.maintenance.drain(into: &batch)
            for input in batch {
                switch input {
                case .perform(let id, .defragment):
                    switchboard.deliver(.defragment(id: id), to: switchboard.flush)
                case .perform(let id, let operation) where operation == .snapshot || operation == .hash:
                    // These read only the database, which must have every acknowledged write.
                    switchboard.deliver(.forMaintenance(id: id, operation), to: switchboard.flush)
                case .flushed(let id, .snapshot) where waitingBackups.count >= Self.waitingBackupsMax:
                    switchboard.tell(waiterOf: id, .performed(id, .failed("etcdserver: too many requests")))
                case .flushed(let id, .snapshot): waitingBackups.append(id)
                case .perform(let id, let operation), .flushed(let id, let operation):
                    perform(operation, for: id)
                case .stop: isStopping = true
                }
            }
            batch.removeAll(keepingCapacity: true)
            if !isStopping { advanceBackups() }
        }
        backup?.cancel()
        backup?.join()
    }

    private mutating func perform(_ operation: MaintenanceOperation, for id: UInt64) {
        let began = MonotonicTime.now()
        let result = perform(operation)
        measure(result, MonotonicTime.now() - began)
        switchboard.tell(waiterOf: id, .performed(id, result))
    }

    private func measure(_ result: MaintenanceResult, _ time: Duration) {
        switch result {
        case .hash: metrics.keyspace.hashDuration.observe(time)
        case .hashKV: metrics.keyspace.hashRevisionDuration.observe(time)
        default: break
        }
    }

    private mutating func perform(_ operation: MaintenanceOperation) -> MaintenanceResult {
        do throws(MVCCError) {
            switch operation {
            case .hash: return .hash(try keyspace.hash())
            case .hashKV(let revision):
                let answer = try keyspace.hashKV(revision: revision)
                return .hashKV(
                    hash: answer.hash, compactRevision: answer.compactRevision,
                    hashRevision: answer.hashRevision)
            case .prefixes(let question):
                return .prefixes(census.rows(of: keyspace, question))
            case .snapshot, .defragment:
                fatalError(
                    "The maintenance thread was asked for \(operation), which other threads do.")
            }
        } catch .compacted {
            return .compacted
        } catch .futureRevision {
            return .futureRevision
        } catch {
            return .failed("\(error)")
        }
    }

    /// Forgets the backup that is written, and begins the next.
    private mutating func advanceBackups() {
        if backup?.isWritten == true { backup.take()?.join() }
        while backup == nil, !waitingBackups.isEmpty {
            let id = waitingBackups.removeFirst()
            do throws(NetError) {
                backup = try BackupThread(for: id, links)
            } catch {
                switchboard.tell(waiterOf: id, .performed(id, .failed("snapshot: \(error)")))
            }
        }
    }
}
