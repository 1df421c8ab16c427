import Backend
import Journal
import MVCC
import Raft
import Store
import Wire

/// Makes a sound database of all that can still be read of a damaged member, and says what is lost.
///
/// It takes the sound records of the database, looks for the damaged ones in the snapshots, and applies the
/// WAL as far as that has no gap. After a loss the history has holes, so it is compacted. The
/// files of the member are only read.
struct Salvage {
    private let database: String
    /// Both are nil if only the file of a database was given.
    private let wal: String?
    private let snapshots: SnapshotDirectory?
    private(set) var losses: [String] = []

    init(of path: String, wal: String?) {
        database = StateSource.databasePath(path)
        self.wal = wal ?? (isDirectory(path) ? path + "/member/wal" : nil)
        snapshots = isDirectory(path) ? SnapshotDirectory(path + "/member/snap") : nil
    }

    mutating func run(into path: String) throws(TransferError) -> Environment {
        let lost = try copyRecords(to: path)
        let environment = try backend { () throws(BackendError) in try Environment(path: path) }
        let state = try storedState(environment)
        var machine = try CatchUpMachine(environment, state)
        try machine.apply(entries(after: state, isPositioned: lost.missing[.meta] == nil))
        if lost.mayLackLastCommit, wal == nil { losses.append("perhaps the writes of the last commit") }
        try describe(lost, beside: machine.keyspace)
        guard !losses.isEmpty else { return environment }
        let revision = machine.keyspace.currentRevision
        try backend { () throws(BackendError) in
            var transaction = try environment.write()
            try transaction.scheduleCompaction(at: revision)
            try transaction.commit()
        }
        return environment
    }

    private func copyRecords(to path: String) throws(TransferError) -> PageScan.Losses {
        var load: BulkLoad? = try backend { () throws(BackendError) in try BulkLoad(replacing: path) }
        var failure: BackendError?
        func add(_ bucket: Bucket, _ key: [UInt8], _ value: [UInt8]) {
            do throws(BackendError) { try load?.add(bucket, key: key, value: value) } catch {
                failure = failure ?? error
            }
        }
        let scan = try backend { () throws(BackendError) in try PageScan(path: database) }
        guard var lost = scan.salvage(add) else { throw .nothingToSalvage(path: database) }
        fillFromSnapshots(&lost, add)
        if let failure { throw .backend(failure) }
        do throws(BackendError) { try load.take()?.finish() } catch { throw .backend(error) }
        return lost
    }

    /// A record never changes, so any snapshot that has its revision has its value.
    private func fillFromSnapshots(_ lost: inout PageScan.Losses, _ add: (Bucket, [UInt8], [UInt8]) -> Void) {
        guard let snapshots else { return }
        var wanted = Set(lost.records.map(\.key))
        for id in (try? snapshots.snapshots()) ?? [] where !wanted.isEmpty {
            guard var reader = try? SnapshotReader(path: snapshots.path(of: id)) else { continue }
            while (try? reader.next()) == true {
                guard reader.bucket == Bucket.key.name else { continue }
                reader.withRecord { key, value in
                    if let key = wanted.remove(copy(of: key)) { add(.key, key, copy(of: value)) }
                }
            }
        }
        let found = lost.records.count - wanted.count
        lost.records.removeAll { !wanted.contains($0.key) }
        lost.missing[.key] = lost.missing[.key].flatMap {
            $0 == found && found > 0 ? nil : max($0 - found, 0)
        }
    }

    private mutating func entries(after state: StoredState, isPositioned: Bool) -> [Entry] {
        guard let wal else { return [] }
        guard isPositioned else {
            losses.append("the writes that only the WAL has, because the database has lost its position")
            return []
        }
        let log = LogSalvage(
            of: wal, after: EntryID(term: state.consistentTerm, index: state.consistentIndex))
        if log.promises?.last != log.kept, log.synced != log.kept.index {
            losses.append(
                "any writes behind index \(log.kept.index.rawValue): the WAL in \(wal) is missing or damaged")
        }
        return log.entries.map { LogCatchUp.settled($0, commit: log.commit) }
    }

    private mutating func describe(_ lost: PageScan.Losses, beside keyspace: Keyspace) throws(TransferError) {
        for damaged in lost.records.map(DamagedKey.init) {
            let revision = damaged.revision.main
            guard let key = damaged.key else {
                losses.append("a change at revision \(revision), of a key that cannot be read")
                continue
            }
            let kept = try onKeyspace { () throws(MVCCError) in
                let selection = try keyspace.makeReader().select(KeyRange(key: key))
                return selection.matches.isEmpty ? nil : selection.matches[0].modRevision
            }
            let rest = kept.map { "its value of revision \($0) is saved" } ?? "the key is not saved"
            losses.append("revision \(revision) of \(goQuoted(key)); \(rest)")
        }
        for bucket in Bucket.allCases {
            guard let missing = lost.missing[bucket] else { continue }
            guard bucket == .key else {
                losses.append("\(missing) of the records of bucket \(bucket.name)")
                continue
            }
            let spans = lost.gaps.map { "\(Self.revision($0.floor)) to \(Self.revision($0.bound))" }
            guard missing != lost.records.count || missing == 0 else { continue }
            let place = spans.isEmpty ? "that are unknown" : spans.joined(separator: ", ")
            losses.append(
                "\(max(missing - lost.records.count, 0)) changes of unknown keys, at revisions "
                    + "\(place). Keys may have an older value, or be back after their deletion")
        }
    }

    private static func revision(_ stored: [UInt8]) -> Int64 {
        // The span ends with the call.
        unsafe EtcdRevisionKey(stored: stored.span.bytes)?.main ?? 1
    }
}
