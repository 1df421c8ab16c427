import Backend
import Journal
import Raft
import Store

/// What it took to make a snapshot.
package struct SnapshotCost: Equatable, Sendable {
    /// Bytes that were compressed, and bytes written.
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
    /// Writes the whole state of the image into a file that only has to be finished. If it can, it appends to
    /// the file of the snapshot `base` only what that lacks, or copies parts of that into a new file. If it
    /// finds out late that it cannot append, it writes a later state. It sets `cost`.
    ///
    /// `goesOn` is called after each block with the bytes that were read since its last call, and may pause.
    /// When it returns false, what was written is removed and the result is nil.
    package static func dump(
        _ image: DatabaseImage, into directory: SnapshotDirectory, base: EntryID?,
        cost: inout SnapshotCost, goesOn: (Int) -> Bool
    ) throws -> SnapshotWriter? {
        let dump = Dump(image, into: directory)
        func pace() throws {
            defer { dump.unreportedSize = 0 }
            guard goesOn(dump.unreportedSize) else { throw Dump.Abandoned() }
        }
        do {
            var writer: SnapshotWriter?
            if let base { writer = try dump.write(after: base, pace: pace) }
            if writer == nil {
                if !image.records.isWhole { try image.renew() }
                writer = try dump.write(base: nil, sharing: [:], pace: pace)
            }
            cost = dump.cost
            return writer
        } catch is Dump.Abandoned {
            return nil
        }
    }
}

/// An image of the database on its way into a snapshot. It releases each record as soon as it has written it,
/// or has found it in the snapshot before.
private final class Dump {
    typealias Parts = [Bucket: [SnapshotPart]]

    struct Abandoned: Error {}

    private struct EmptyDatabase: Error, CustomStringConvertible {
        var description: String { "the database has no consistent index yet" }
    }

    private static let recordsPerPause = 1024
    /// To look at a record takes about as long as to compress so many bytes.
    private static let visitSize = 64

    var cost = SnapshotCost()
    var unreportedSize = 0
    private let image: DatabaseImage
    private let directory: SnapshotDirectory
    /// What the database has probably lost since the snapshot before.
    private let removed: [RemovedRecords.Record]

    init(_ image: DatabaseImage, into directory: SnapshotDirectory) {
        self.image = image
        self.directory = directory
        removed = image.environment.removed.take()
    }

    /// Returns nil if nothing of the snapshot `id` can be used.
    func write(after id: EntryID, pace: () throws -> Void) throws -> SnapshotWriter? {
        let base: SnapshotBase
        let parts: Parts
        do {
            guard let opened = try SnapshotBase(id, in: directory) else { return nil }
            (base, parts) = (opened, try update(opened, isReleasing: true, pace: pace))
        } catch let error as JournalError {
            cost.damage = error
            return nil
        }
        guard base.isWorthKeeping(for: Bucket.allCases.flatMap { parts[$0] ?? [] }) else {
            return try copy(base, pace: pace)
        }
        let writer = try write(base: .continued(base), sharing: parts, pace: pace)
        // The file may have been found damaged during a pause.
        guard base.isPrivate else { return nil }
        cost.isAppended = true
        return writer
    }

    /// Begins a new file with the parts of `base` that are nearly whole. Returns nil if either file fails.
    private func copy(_ base: SnapshotBase, pace: () throws -> Void) throws -> SnapshotWriter? {
        do {
            // The records of the other parts are released by now.
            try image.renew()
            let parts = try update(base, isReleasing: false, pace: pace).mapValues { parts in
                parts.map { part in
                    var part = part
                    part.isStale = !part.isWorthCopying
                    return part
                }
            }
            return try write(base: .copied(base), sharing: parts, pace: pace)
        } catch let error as JournalError {
            if case .snapshotCorrupt = error { cost.damage = error }
            return nil
        }
    }

    /// Returns the parts of `base`, with what is dead or stale in them now.
    private func update(_ base: SnapshotBase, isReleasing: Bool, pace: () throws -> Void) throws -> Parts {
        var parts: Parts = [.key: try updateRevisions(of: base, isReleasing: isReleasing, pace: pace)]
        // Only the file of another history lacks records in the middle, which are released by now.
        if isReleasing, parts[.key]?.contains(where: \.isStale) == true {
            try image.renew()
            return try update(base, isReleasing: false, pace: pace)
        }
        for bucket in Bucket.allCases where bucket != .key {
            parts[bucket] = try update(bucket, of: base, pace: pace)
        }
        return parts
    }

    func write(
        base: SnapshotAssembly.Base?, sharing parts: Parts, pace: () throws -> Void
    ) throws -> SnapshotWriter {
        guard let metadata = try StoredState.position(in: image) else { throw EmptyDatabase() }
        let assembly = try SnapshotAssembly(in: directory, metadata: metadata, base: base)
        for bucket in Bucket.allCases {
            let shared = parts[bucket] ?? []
            assembly.begin(bucket: bucket.name, sharing: shared)
            if bucket == .key {
                let floor = shared.contains(where: \.isStale) ? nil : shared.last?.lastKey
                try walk(above: floor, depth: .whole, releasing: .all, pace: pace) {
                    key, value, _, checksum in
                    try assembly.append(key: key, value: value, checksum: checksum, pace: pace)
                }
            } else {
                try read(bucket, pace: pace) { key, value in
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

    /// Returns the parts that `base` has of bucket `key`, with what is dead or stale in them now.
    private func updateRevisions(
        of base: SnapshotBase, isReleasing: Bool, pace: () throws -> Void
    ) throws -> [SnapshotPart] {
        let parts = try partsWithoutRemoved(of: base, pace: pace)
        guard let floor = parts.last?.lastKey else { return parts }
        defer { if isReleasing { image.records.release(through: floor) } }
        if try areCurrent(parts, pace: pace) { return parts }
        let survey = base.survey(of: Bucket.key.name)
        try walk(
            above: nil, depth: .none, releasing: isReleasing ? .through(floor) : .nothing, pace: pace
        ) {
            key, _, valueSize, checksum in
            try survey.meet(key: key, valueSize: valueSize, checksum: checksum)
        }
        return survey.result
    }

    private func partsWithoutRemoved(
        of base: SnapshotBase, pace: () throws -> Void
    ) throws -> [SnapshotPart] {
        if removed.isEmpty { return base.parts(of: Bucket.key.name) }
        let survey = base.survey(of: Bucket.key.name, .ofRemoved)
        for record in removed {
            try visited(size: 0, pace: pace)
            let key = record.key
            try unsafe survey.remove(
                key: key.span.bytes, valueSize: record.valueSize, checksum: record.checksum)
        }
        return survey.result
    }

    /// Returns the parts that `base` has of another bucket, with what is dead or stale in them now.
    private func update(
        _ bucket: Bucket, of base: SnapshotBase, pace: () throws -> Void
    ) throws -> [SnapshotPart] {
        if base.parts(of: bucket.name).isEmpty { return [] }
        let survey = base.survey(of: bucket.name)
        try read(bucket, pace: pace) { try survey.meet(key: $0, value: $1) }
        return survey.result
    }

    /// Whether these parts of bucket `key` and the records behind them add up to the totals of the database.
    /// They do if every removed record is known, because the bucket grows only at its end.
    private func areCurrent(_ parts: [SnapshotPart], pace: () throws -> Void) throws -> Bool {
        var count = parts.reduce(0) { $0 + $1.liveCount }
        // The ledger's sum wraps too.
        var sum = parts.reduce(0) { $0 &+ UInt64($1.liveSum) }
        try walk(above: parts.last?.lastKey, depth: .none, releasing: .nothing, pace: pace) {
            _, _, _, checksum in
            (count, sum) = (count + 1, sum &+ UInt64(checksum))
        }
        return image.records.count == count && image.records.checksumSum == sum
    }

    /// `HeldRecords.forEach` with pauses, for a body that throws.
    private func walk(
        above floor: [UInt8]?, depth: ValueDepth, releasing release: HeldRecords.Release,
        pace: () throws -> Void, _ body: (borrowing RawSpan, borrowing RawSpan, Int, UInt32) throws -> Void
    ) throws {
        var failure: (any Error)?
        try image.records.forEach(above: floor, depth: depth, releasing: release) {
            key, value, valueSize, checksum in
            if depth == .whole { cost.readCount += 1 }
            do {
                try visited(size: value.byteCount, pace: pace)
                try body(key, value, valueSize, checksum)
            } catch {
                failure = error
            }
            return failure == nil
        }
        if let failure { throw failure }
    }

    private func read(
        _ bucket: Bucket, pace: () throws -> Void,
        _ body: (_ key: borrowing RawSpan, _ value: borrowing RawSpan) throws -> Void
    ) throws {
        var failure: (any Error)?
        try image.forEach(bucket) { key, value in
            cost.readCount += 1
            do {
                try visited(size: value.byteCount, pace: pace)
                try body(key, value)
            } catch {
                failure = error
            }
            return failure == nil
        }
        if let failure { throw failure }
    }

    private func visited(size: Int, pace: () throws -> Void) throws {
        cost.visitedCount += 1
        unreportedSize += Self.visitSize + size
        if cost.visitedCount % Self.recordsPerPause == 0 { try pace() }
    }
}
