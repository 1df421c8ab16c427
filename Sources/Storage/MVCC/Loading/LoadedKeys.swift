import Backend
import CPlatform
import Pacing

/// The index of keys and the revisions, read from the records of a database (docs/formats.md).
///
/// 1. `RecordScan`: several threads read the records, and add each to the pile for its part of the keys.
/// 2. `PartSorting`: they sort the piles, part by part.
/// 3. One thread appends the sorted keys to the index, without a search.
///
/// When each was inserted into the tree by a search, ten million keys in random order took 25 s, most of it
/// waiting for memory.
struct LoadedKeys {
    let index: KeyIndex
    private let newest: Int64
    /// The revisions of the records without a key, in order. A bump of the revision leaves one at
    /// the new revision; nobody can read it, but every hash includes it.
    let blanks: [Int64]
    private let scheduled: Int64
    let finished: Int64

    /// The number of threads, and the size of the parts.
    struct Plan {
        var threads = min(Int(platform_processor_count()), Limits.loadThreadsMax)
        var partRecords = Limits.loadPartRecords
    }

    /// Reads a whole database, and throws an error that names the damage if there is any. Nobody may write to
    /// it meanwhile.
    init(
        reading read: @escaping RecordScan.Read, plan: Plan = Plan(),
        progress: @escaping LoadProgress.Report = { _, _ in }
    ) throws(MVCCError) {
        let outline: RecordOutline
        do throws(BackendError) {
            let transaction = try read()
            outline = try RecordOutline(transaction, partRecords: plan.partRecords)
            scheduled = try LoadedKeys.compactionRevision(transaction, MetaKey.scheduledCompactRev)
            finished = try LoadedKeys.compactionRevision(transaction, MetaKey.finishedCompactRev)
        } catch {
            throw .backend(error)
        }
        let threads = outline.spans.count > 1 ? plan.threads : 1
        let steps = LoadProgress(records: outline.count, progress)
        let found = try RecordScan(outline, steps, read).run(threads: threads)
        newest = found.newest
        blanks = found.blanks.sorted()
        index = LoadedKeys.index(PartSorting(found.piles), steps, threads: threads)
    }

    /// Takes the index that an orderly stop has left, and reads no record. Nil if there is none.
    init?(savedIn environment: Environment) throws(MVCCError) {
        guard let bytes = environment.takeSavedIndex(),
            let saved = unsafe bytes.withUnsafeBytes({ unsafe SavedIndex.decode($0) })
        else { return nil }
        do throws(BackendError) {
            let transaction = try environment.read()
            scheduled = try LoadedKeys.compactionRevision(transaction, MetaKey.scheduledCompactRev)
            finished = try LoadedKeys.compactionRevision(transaction, MetaKey.finishedCompactRev)
        } catch {
            throw .backend(error)
        }
        index = saved.index
        newest = saved.newest
        blanks = saved.blanks
    }

    private static func index(_ parts: PartSorting, _ steps: LoadProgress, threads: Int) -> KeyIndex {
        beside(threads: threads - 1, { parts.work() }) {
            var filling = IndexFilling()
            while let part = parts.next() {
                filling.add(part)
                steps.add(part.items.count)
            }
            return filling.finish()
        }
    }

    var current: Int64 { max(newest, compacted) }
    var compacted: Int64 { max(scheduled, finished) }

    /// The compaction whose records are not all deleted.
    var unfinished: Compaction? {
        guard scheduled > finished else { return nil }
        return Compaction(revision: scheduled, previous: finished, isWhole: false)
    }

    fileprivate static func compactionRevision(
        _ transaction: borrowing ReadTransaction, _ key: [UInt8]
    ) throws(BackendError) -> Int64 {
        guard let value = try transaction.value(.meta, key), let key = RevisionKey(etcdBytes: value) else {
            return -1
        }
        return key.revision.main
    }
}

extension Keyspace {
    /// The revisions with which a keyspace of this database would open. It reads only the last record.
    package static func revisions(in environment: Environment) throws(MVCCError) -> (
        current: Int64, compacted: Int64
    ) {
        do throws(BackendError) {
            let transaction = try environment.read()
            let compacted = try max(
                LoadedKeys.compactionRevision(transaction, MetaKey.scheduledCompactRev),
                LoadedKeys.compactionRevision(transaction, MetaKey.finishedCompactRev))
            var cursor = try Cursor(transaction, .key)
            let newest = try unsafe cursor.last().flatMap { unsafe RevisionKey($0.key) }?.revision.main
            return (max(newest ?? 1, compacted), compacted)
        } catch {
            throw .backend(error)
        }
    }
}
