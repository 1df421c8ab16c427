import Backend
import Journal
import Raft
import Store

/// What it took to make a snapshot.
package struct SnapshotCost: Equatable, Sendable {
    /// Bytes given to zlib, and bytes written.
    package var compressedSize = 0
    package var writtenSize = 0
    /// Records of the database that were looked at, and those of them whose values were read.
    package var visitedCount = 0
    package var readCount = 0
    /// Whether it went into the file of the snapshot before.
    package var isAppended = false
    /// What was wrong with that file.
    package var damage: JournalError?

    package init() {}
}

extension SnapshotWriter {
    private struct EmptyDatabase: Error, CustomStringConvertible {
        var description: String { "the database has no consistent index yet" }
    }

    /// Writes the whole state as of the last commit of the database into a file that only has to be finished.
    /// If it can, it appends to the file of the snapshot `base` only what that lacks. It sets `cost`.
    ///
    /// `goesOn` is called after each block, and may pause. When it returns false, what was written is removed
    /// and the result is nil.
    package static func dump(
        _ environment: Environment, into directory: SnapshotDirectory, base: EntryID?,
        cost: inout SnapshotCost, goesOn: () -> Bool
    ) throws -> SnapshotWriter? {
        let transaction = try environment.read()
        guard let metadata = try StoredState.position(in: transaction) else { throw EmptyDatabase() }
        let dump = Dump(into: directory, metadata: metadata)
        func pace() throws { guard goesOn() else { throw Dump.Abandoned() } }
        do {
            var writer: SnapshotWriter?
            if let base { writer = try dump.append(transaction, to: base, pace: pace) }
            dump.cost.isAppended = writer != nil
            if writer == nil { writer = try dump.write(transaction, base: nil, sharing: [:], pace: pace) }
            cost = dump.cost
            return writer
        } catch is Dump.Abandoned {
            return nil
        }
    }
}

/// One view of the database on its way into a snapshot.
private final class Dump {
    struct Abandoned: Error {}

    private static let recordsPerPause = 1024

    var cost = SnapshotCost()
    private let directory: SnapshotDirectory
    private let metadata: SnapshotMetadata

    init(into directory: SnapshotDirectory, metadata: SnapshotMetadata) {
        self.directory = directory
        self.metadata = metadata
    }

    /// Returns nil if a new file has to be begun.
    func append(
        _ transaction: borrowing ReadTransaction, to id: EntryID, pace: () throws -> Void
    ) throws -> SnapshotWriter? {
        let base: SnapshotBase
        var parts: [Bucket: [SnapshotPart]] = [:]
        do {
            guard let opened = try SnapshotBase(id, in: directory) else { return nil }
            for bucket in Bucket.allCases {
                parts[bucket] = try update(bucket, of: opened, from: transaction, pace: pace)
            }
            base = opened
        } catch let error as JournalError {
            cost.damage = error
            return nil
        }
        guard base.isWorthKeeping(for: Bucket.allCases.flatMap { parts[$0] ?? [] }) else { return nil }
        let writer = try write(transaction, base: base, sharing: parts, pace: pace)
        // The file may have been found damaged during a pause.
        guard base.isPrivate else { return nil }
        return writer
    }

    func write(
        _ transaction: borrowing ReadTransaction, base: SnapshotBase?,
        sharing parts: [Bucket: [SnapshotPart]],
        pace: () throws -> Void
    ) throws -> SnapshotWriter {
        let assembly = try SnapshotAssembly(in: directory, metadata: metadata, base: base)
        for bucket in Bucket.allCases {
            let shared = parts[bucket] ?? []
            assembly.begin(bucket: bucket.name, sharing: shared)
            if bucket == .key {
                let floor = shared.contains(where: \.isStale) ? nil : shared.last?.lastKey
                try transaction.forEachRevision(above: floor) { key, value, checksum in
                    cost.readCount += 1
                    try visited(pace: pace)
                    try assembly.append(key: key, value: value, checksum: checksum, pace: pace)
                }
            } else {
                try read(bucket, of: transaction, pace: pace) { key, value in
                    try assembly.append(key: key, value: value, checksum: nil, pace: pace)
                }
            }
            try assembly.endBucket(pace: pace)
        }
        let writer = try assembly.intoWriter(pace: pace)
        cost.compressedSize += writer.compressedSize
        cost.writtenSize += writer.writtenSize
        return writer
    }

    /// Returns the parts that `base` has of the bucket, with what is dead or stale in them now.
    private func update(
        _ bucket: Bucket, of base: SnapshotBase, from transaction: borrowing ReadTransaction,
        pace: () throws -> Void
    ) throws -> [SnapshotPart] {
        let parts = base.parts(of: bucket.name)
        if parts.isEmpty { return parts }
        if bucket == .key, try areCurrent(parts, in: transaction, pace: pace) { return parts }
        let survey = base.survey(of: bucket.name)
        if bucket == .key {
            try transaction.skimRevisions(above: nil) { key, valueSize, checksum in
                try visited(pace: pace)
                try survey.meet(key: key, valueSize: valueSize, checksum: checksum)
            }
        } else {
            try read(bucket, of: transaction, pace: pace) { try survey.meet(key: $0, value: $1) }
        }
        return survey.result
    }

    /// Whether these parts of bucket `key` and the records behind them add up to the totals of the database.
    /// They do until a compaction, because the bucket grows only at its end.
    private func areCurrent(
        _ parts: [SnapshotPart], in transaction: borrowing ReadTransaction, pace: () throws -> Void
    ) throws -> Bool {
        var count = parts.reduce(0) { $0 + $1.liveCount }
        // The ledger's sum wraps too.
        var sum = parts.reduce(0) { $0 &+ UInt64($1.liveSum) }
        try transaction.skimRevisions(above: parts.last?.lastKey) { _, _, checksum in
            try visited(pace: pace)
            (count, sum) = (count + 1, sum &+ UInt64(checksum))
        }
        guard try transaction.count(.key) == count else { return false }
        return try transaction.checksumSum(.key) == sum
    }

    private func read(
        _ bucket: Bucket, of transaction: borrowing ReadTransaction, pace: () throws -> Void,
        _ body: (_ key: borrowing RawSpan, _ value: borrowing RawSpan) throws -> Void
    ) throws {
        var failure: (any Error)?
        try transaction.forEach(bucket) { key, value in
            cost.readCount += 1
            do {
                try visited(pace: pace)
                try body(key, value)
            } catch {
                failure = error
            }
            return failure == nil
        }
        if let failure { throw failure }
    }

    private func visited(pace: () throws -> Void) throws {
        cost.visitedCount += 1
        if cost.visitedCount % Self.recordsPerPause == 0 { try pace() }
    }
}
