import Backend
import Journal
import Raft
import Synchronization

/// A `.snap` file that another member sends, and the database that is made of it meanwhile. Each block is
/// loaded when it is verified, so that the file is not read a second time.
///
/// The database is only a head start. If it cannot be made, the apply thread loads the file.
package final class IncomingSnapshot {
    private var file: ReceivedSnapshot?
    private var load: BulkLoad?
    private let database: String
    private let loaded: LoadedSnapshot
    private var recordCount: UInt64 = 0

    /// `database` is a temporary path on the file system of the member's database. One thread owns this.
    package init(
        in directory: SnapshotDirectory, number: UInt64, database: String, for loaded: LoadedSnapshot
    ) throws(JournalError) {
        self.loaded = loaded
        self.database = database
        file = try ReceivedSnapshot(in: directory, number: number)
        load = try? BulkLoad(replacing: database, compression: loaded.compression)
    }

    package func append(_ bytes: [UInt8]) throws(JournalError) {
        try file?.append(bytes, visit: add)
    }

    private func add(to name: String, key: borrowing RawSpan, value: borrowing RawSpan) {
        recordCount += 1
        if let bucket = Bucket(name: name), (try? load?.add(bucket, key: key, value: value)) != nil { return }
        load = nil
    }

    /// As `ReceivedSnapshot.finish`. The database goes to `loaded`.
    package func finish(position: EntryID) throws(JournalError) {
        guard let summary = try file.take()?.finish(position: position, visit: add),
            summary.recordCount == recordCount,
            let load = load.take()
        else { return }
        do { try load.finish() } catch { return LoadedSnapshot.remove(database) }
        loaded.keep(database, of: position)
    }
}

/// The database of the last `IncomingSnapshot`, until Raft has decided whether it replaces the state.
package final class LoadedSnapshot: Sendable {
    private typealias Database = (path: String, position: EntryID)

    private let database = Mutex<Database?>(nil)
    /// That of the member's database.
    fileprivate let compression: ValueCompression?

    package init(compression: ValueCompression?) { self.compression = compression }

    package convenience init() { self.init(compression: nil) }

    fileprivate func keep(_ path: String, of position: EntryID) {
        let earlier = database.withLock { exchange(&$0, with: (path, position)) }
        if let earlier { Self.remove(earlier.path) }
    }

    /// Returns the path of the database of this snapshot, which the caller then owns; nil if there is none.
    package func take(_ position: EntryID) -> String? {
        database.withLock { $0?.position == position ? $0.take()?.path : nil }
    }

    /// Removes the database if the member has reached its state by entries.
    package func discard(through applied: LogIndex) {
        let passed = database.withLock { $0.map { $0.position.index <= applied } == true ? $0.take() : nil }
        if let passed { Self.remove(passed.path) }
    }

    /// A file that stays is removed by the next start.
    fileprivate static func remove(_ path: String) { try? SystemDisk().remove(path) }
}
