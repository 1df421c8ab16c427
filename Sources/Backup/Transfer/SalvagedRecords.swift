import Backend
import Glibc
import MVCC
import Raft
import Store

/// Copies the records of a damaged database into a new one, each from the best copy that exists.
struct SalvagedRecords: ~Copyable {
    /// Nil if nothing of the database can be read.
    private(set) var lost: LostRecords?
    /// The records that are saved with a bit turned back, for want of a sound copy.
    private(set) var flipped: [DamagedKey] = []
    private var load: BulkLoad
    private var index: LogIndex?
    private var failure: BackendError?

    private typealias Record = (key: [UInt8], value: [UInt8])

    init(into load: consuming BulkLoad) { self.load = load }

    mutating func read(_ database: String) throws(TransferError) {
        let scan: PageScan
        do throws(BackendError) { scan = try PageScan(path: database) } catch {
            if case .system(_, _, ENOENT) = error { return }
            throw .backend(error)
        }
        var state = StoredState()
        let lost = scan.salvage { bucket, key, value in
            if bucket == .meta { _ = state.take(bucket, key, value) }
            add(bucket, (key, value))
        }
        (self.lost, index) = (lost, lost?.isWhole(.meta) == true ? state.consistentIndex : nil)
    }

    var isWhole: Bool { lost?.isEmpty == true && lost?.mayLackLastCommit == false }

    /// Whether an exact state at `other` has all that these records have.
    func isSurpassed(at other: LogIndex, isEndOfLog: Bool) -> Bool {
        lost == nil || index.map { other >= $0 } ?? isEndOfLog
    }

    /// Takes what is missing from earlier states, which may be damaged too. The newest come first.
    mutating func fill(from spare: StateSource?, and snapshots: [String]) throws(TransferError) {
        let switches = [true, false].map(StoredAuth.enabledChange)
        complete(.auth, from: switches.map { ($0.key, $0.value ?? []) })
        let sources = (spare.map { [$0] } ?? []) + snapshots.compactMap { try? StateSource(path: $0) }
        for source in sources where lost?.isEmpty == false { fill(from: source) }
        let records = (lost?.damaged.values).map(Array.init) ?? []
        for record in records where record.isOneBit {
            take(.key, (record.key, record.likelyValue))
            flipped.append(DamagedKey(record))
        }
    }

    /// Puts the database in its place, and returns what it lacks. Something must have been readable.
    consuming func finish() throws(TransferError) -> LostRecords {
        guard let lost else { fatalError("A salvage went on without a database.") }
        if let failure { throw .backend(failure) }
        do throws(BackendError) { try load.finish() } catch { throw .backend(error) }
        return lost
    }

    private mutating func fill(from source: StateSource) {
        var earlier: [Bucket: [Record]] = [:]
        try? source.forEach { bucket, key, value in
            let stored = bucket == .key ? EtcdRevisionKey(etcd: key)?.storedBytes : copy(of: key)
            guard let stored, lost?.mayLack(bucket, stored) == true else { return true }
            // A change of a key is the same in every state, and a lease that has ended since has no keys.
            if bucket == .key || bucket == .lease {
                take(bucket, (stored, copy(of: value)))
            } else {
                earlier[bucket, default: []].append((stored, copy(of: value)))
            }
            return true
        }
        for (bucket, records) in earlier { complete(bucket, from: records) }
    }

    /// Takes all or one of these, if that is just what the bucket lacks. An earlier password must not return.
    private mutating func complete(_ bucket: Bucket, from records: [Record]) {
        let choices = [records] + records.map { [$0] }
        for record in choices.first(where: { lost?.isCompleted(bucket, by: $0) == true }) ?? [] {
            take(bucket, record)
        }
    }

    private mutating func take(_ bucket: Bucket, _ record: Record) {
        lost?.take(bucket, record.key, record.value)
        add(bucket, record)
    }

    private mutating func add(_ bucket: Bucket, _ record: Record) {
        do throws(BackendError) { try load.add(bucket, key: record.key, value: record.value) } catch {
            failure = failure ?? error
        }
    }
}
