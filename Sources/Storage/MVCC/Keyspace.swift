import Backend
import Synchronization

/// The keys, their values and their history. The records are in LMDB, sorted by revision; the index of keys
/// is in memory. Records that are applied and not flushed yet are in the pending tail.
///
/// Threads: one applies (`beginWrite`, `compact`, `enqueueFlush`, `replace`), one flushes (`Flusher`), any
/// reads (`makeReader`). Invariants:
/// 1. `lock` guards index, tail and the bounds; it is never held across a disk write.
/// 2. A record is in the tail before the index names it, and its bytes are complete before
///    `currentRevision` covers it; readers never look above `currentRevision`.
/// 3. A reader copies the tail's list and renews its LMDB transaction while it holds the lock; the
///    flusher drops chunks only after their commit. So each record the index names at that moment is in the
///    reader's tail or in its transaction, whatever is flushed or compacted later.
/// 4. `replace` exchanges database file, index, tail and bounds under one hold of the lock; a reader that
///    locks several times keeps the index with which it began.
/// 5. `writerLock` is held by whoever writes the database: one flush, or one replacement.
package final class Keyspace: @unchecked Sendable {
    // Sendable: mutable state is behind `lock` (index, tail) or in atomics and mutexes.
    package let environment: Environment
    let lock = ReadWriteLock()
    var index: KeyIndex
    var tail = PendingTail()
    var succession = Succession()
    /// `LoadedKeys.blanks`.
    var blankRevisions: [Int64] = []
    let writerLock = WriterLock()
    package let needed = NeededRevisions()
    let pending = Mutex(PendingFlush())
    let hashes = Mutex(CompactionHashes())
    private let current = Atomic<Int64>(1)
    private let compacted = Atomic<Int64>(-1)
    private let deleted = Atomic<Int64>(-1)
    let unflushed = Atomic(0)
    let unflushedRecords = Atomic(0)
    let audience = WatchAudience()

    /// Opens the keys of `environment`, reading every record once (`LoadedKeys`) unless the index was saved.
    ///
    /// The next flushes continue a compaction that was not finished.
    package init(
        environment: Environment, progress: @escaping LoadProgress.Report = { _, _ in }
    ) throws(MVCCError) {
        self.environment = environment
        let keys: LoadedKeys
        if let saved = try LoadedKeys(savedIn: environment) {
            keys = saved
        } else {
            keys = try environment.readingAhead { () throws(MVCCError) in
                try LoadedKeys(
                    reading: { () throws(BackendError) in try environment.read() }, progress: progress)
            }
        }
        index = keys.index
        take(keys)
    }

    /// Sets the revisions, and continues the compaction that was not finished.
    func take(_ keys: LoadedKeys) {
        publish(keys.current)
        setCompacted(keys.compacted)
        setDeleted(through: keys.finished)
        blankRevisions = keys.blanks
        pending.withLock { $0.compactions = keys.unfinished.map { [$0] } ?? [] }
    }

    /// The revision of the newest write; 1 in a fresh store. After a restart the largest of the newest
    /// record and the compactions, finished or scheduled.
    package var currentRevision: Int64 { current.load(ordering: .acquiring) }

    /// Reads below this revision are refused; -1 when nothing was ever compacted.
    package var compactedRevision: Int64 { compacted.load(ordering: .acquiring) }

    /// The revision of the last compaction that has deleted all its records; -1 if there was none.
    package var deletedRevision: Int64 { deleted.load(ordering: .acquiring) }

    func setDeleted(through revision: Int64) { deleted.store(revision, ordering: .releasing) }
    func publish(_ revision: Int64) { current.store(revision, ordering: .releasing) }
    func setCompacted(_ revision: Int64) { compacted.store(revision, ordering: .releasing) }

    /// The hubs that have to advance because of the revisions published so far, a bit for each number: those
    /// with watchers. One that gets its first watcher later sees by itself what was published before.
    package var hubsToTell: UInt64 { audience.present }

    /// A reader for one thread. Without a cache it waits for the disk.
    package func makeReader(cache: (any RecordCache)? = nil) -> KeyspaceReader { KeyspaceReader(self, cache) }

    /// Begins a write; apply thread only, one at a time.
    package func beginWrite() -> KeyspaceWrite { KeyspaceWrite(self) }

    /// Sizes of what is held in memory.
    package struct Memory: Sendable {
        /// Keys known, tombstones not compacted yet included.
        package var keys: Int
        /// Keys that exist.
        package var liveKeys: Int
        /// Older changes that are still readable.
        package var olderChanges: Int
        /// Bytes of the index.
        package var indexBytes: Int
        /// Bytes of the chunks of the pending tail.
        package var tailBytes: Int
        /// Bytes of records not flushed yet.
        package var unflushedBytes: Int
    }

    package var memory: Memory {
        lock.read {
            Memory(
                keys: index.keyCount, liveKeys: index.liveKeyCount, olderChanges: index.olderCount,
                indexBytes: index.footprint,
                tailBytes: tail.chunks.reduce(0) { $0 + $1.footprint },
                unflushedBytes: unflushed.load(ordering: .relaxed))
        }
    }

    /// Ends the process when the index contradicts itself. For tests.
    package func checkInvariants() { lock.read { index.checkInvariants() } }
}
