import Backend
import Synchronization

/// What a hash needs of a record that a compaction has deleted: 24 bytes.
struct DeletedRecord {
    var main: Int64
    /// Sub revision and the tombstone flag of `Payload`.
    var subFlags: UInt32
    /// CRC-32C of key and value in etcd's form, and their bytes.
    var checksum: UInt32
    var size: UInt32

    var revision: Revision { Revision(main: main, sub: Int64(subFlags & Payload.subMask)) }
}

/// What HashKV answers at the revisions of the last finished compactions.
///
/// etcd feeds every record to a hash while it compacts. Here a compaction visits only the records that it
/// deletes, and keeps their checksums. The hash is computed from these and from the remaining records when a
/// client asks for it.
struct CompactionHashes {
    struct Trace {
        let rule: HashRule
        /// The records slice by slice, because one array would take milliseconds each time that it grows.
        var slices: [[DeletedRecord]] = []
        /// The hash, after it was asked for.
        var hash: UInt32?

        var deleted: some Collection<DeletedRecord> { slices.joined() }

        var answer: KeyspaceHash? {
            hash.map {
                KeyspaceHash(hash: $0, compactRevision: rule.compacted, hashRevision: rule.revision)
            }
        }
    }

    /// In the order of the revisions. The last one may be of a compaction that is not finished.
    private(set) var traces: [Trace] = []
    private var isLastFinished = true
    private var recordCount = 0

    mutating func begin(_ rule: HashRule) {
        traces.append(Trace(rule: rule))
        isLastFinished = false
    }

    /// Notes records before they are deleted. Beyond `Limits.deletedRecordsMax` the oldest hashes that were
    /// never asked for are dropped, as a restart drops all of them.
    mutating func add(_ deleted: [DeletedRecord]) {
        guard !isLastFinished, let last = traces.indices.last else { return }
        traces[last].slices.append(deleted)
        recordCount += deleted.count
        while recordCount > Limits.deletedRecordsMax, let oldest = traces.first { forget(oldest) }
        if traces.isEmpty { isLastFinished = true }
    }

    mutating func finish() {
        isLastFinished = true
        while traces.count > Limits.compactionHashesMax, let oldest = traces.first { forget(oldest) }
    }

    /// The present compaction deletes records that are not noted, as after a restart. So the hashes of
    /// earlier compactions can no longer be computed.
    mutating func forgetAll() { self = CompactionHashes() }

    private mutating func forget(_ trace: Trace) {
        for slice in trace.slices { recordCount -= slice.count }
        traces.removeFirst()
    }

    /// What a finished compaction and all later ones have deleted.
    func traces(from revision: Int64) -> ArraySlice<Trace>? {
        guard let place = traces.firstIndex(where: { $0.rule.revision == revision }),
            isLastFinished || place < traces.count - 1
        else { return nil }
        return traces[place...]
    }

    /// The records that the hash of the first of these compactions includes and that were deleted since, by
    /// itself or by a later one.
    static func deleted(_ traces: ArraySlice<Trace>) -> [DeletedRecord] {
        guard let rule = traces.first?.rule else { return [] }
        let own = traces.prefix(1).flatMap(\.deleted).filter { record in
            let isTombstone = record.subFlags & Payload.tombstone != 0
            let key = RevisionKey(record.revision, isTombstone: isTombstone)
            return rule.includes(key, isKept: rule.isKeepEmpty && !isTombstone)
        }
        let later = traces.dropFirst().flatMap { $0.deleted.filter { $0.main <= rule.revision } }
        return (own + later).sorted { $0.revision < $1.revision }
    }

    mutating func keep(_ hash: UInt32, at revision: Int64) {
        guard let place = traces.firstIndex(where: { $0.rule.revision == revision }) else { return }
        traces[place].hash = hash
    }
}

extension Keyspace {
    /// The hash that a finished compaction at exactly this revision left; nil when there was none.
    func compactionHash(at revision: Int64) throws(MVCCError) -> KeyspaceHash? {
        guard hashes.withLock({ $0.traces(from: revision) }) != nil else { return nil }
        // Later compactions do not go on while this walk lasts.
        let hold = needed.hold(revision)
        defer { needed.release(hold) }
        var seen: (traces: ArraySlice<CompactionHashes.Trace>?, index: KeyIndex)? = nil
        let view = try viewInTurn { seen = (hashes.withLock { $0.traces(from: revision) }, index) }
        guard let (traces, index) = seen, let traces, let trace = traces.first else { return nil }
        if let answer = trace.answer { return answer }
        let hash = try hash(view, index, trace.rule, with: CompactionHashes.deleted(traces))
        hashes.withLock { $0.keep(hash.hash, at: revision) }
        return hash
    }

    /// A view of the database, and what `look` finds at the same moment. No compaction is within a slice
    /// then, and the database is not replaced between the two.
    private func viewInTurn(_ look: () -> Void) throws(MVCCError) -> LongView {
        let records = HeldRecords(of: environment)
        writerLock.lock()
        defer { writerLock.unlock() }
        return try lock.read { () throws(MVCCError) -> LongView in
            look()
            return try LongView(self, records)
        }
    }
}
