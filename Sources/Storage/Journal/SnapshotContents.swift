import Raft
import Wire

/// Reads the records of one snapshot block by block, from a file of version 1, or from a list and its parts.
package final class SnapshotContents {
    package private(set) var summary: SnapshotSummary
    private let disk: any Disk
    private let ends: SnapshotEnds
    private let manner: BlockReader.Manner
    private let blocks: BlockReader
    private let digest = Digest()
    /// The blocks between header and footer so far. It has a digest once the end was reached.
    private var seen = SnapshotFooter()
    private var part: PartReader?
    /// The parts that the present block of the list names behind `part`.
    private var waiting: ArraySlice<SnapshotPart> = []

    /// Checks header and footer. A list is small, and is read whole; no part is read. If it `isAwaited`,
    /// blocks are inflated on the `Disk.spareThreads`.
    package init(path: String, disk: any Disk, isAwaited: Bool = false) throws(JournalError) {
        let (ends, metadata) = try SnapshotEnds.open(path, on: disk)
        self.disk = disk
        self.ends = ends
        manner = isAwaited ? .hurried : .gentle
        blocks = BlockReader(ends.file, range: ends.blocks, disk: disk, manner)
        summary = SnapshotSummary(path: path, metadata: metadata, footer: ends.footer, parts: [])
        rewind()
        guard newest != nil else { return }
        var all: [SnapshotPart] = []
        while let raw = try nextOfFile() { all += try parts(in: raw) }
        summary = SnapshotSummary(path: path, metadata: metadata, footer: ends.footer, parts: all)
        rewind()
    }

    deinit { disk.close(ends.file) }

    /// The newest section of the file; nil in version 1.
    var newest: SnapshotSection? { ends.newest }
    var version: SnapshotFormat.Version { ends.version }

    /// The snapshots that the file holds before this one, oldest first, as far as their labels can be read.
    package var earlier: [EntryID] {
        var (found, offset): ([EntryID], UInt64) = ([], SnapshotSection.firstOffset)
        while newest != nil, let section = try? SnapshotSection(labelAt: offset, in: ends.file, on: disk),
            section.list.upperBound < ends.blocks.lowerBound
        {
            found.append(section.id)
            offset = section.list.upperBound
        }
        return found
    }

    /// Verifies all that the snapshot consists of, except the parts whose offsets are in `verified`, and adds
    /// the others there. `goesOn` is told the raw bytes of each block; false is returned if it gives up.
    package func scrub(verified: inout Set<Int>, goesOn: (Int) -> Bool) throws(JournalError) -> Bool {
        rewind()
        while let raw = try nextOfFile() { guard goesOn(raw.count) else { return false } }
        for part in summary.parts where !verified.contains(part.offset) {
            let (outline, records) = (blocks(in: part.outline), records(of: part, manner))
            while let raw = try outline.next() { guard goesOn(raw.count) else { return false } }
            while let raw = try records.next() { guard goesOn(raw.count) else { return false } }
            verified.insert(part.offset)
        }
        return true
    }

    /// The first `size` bytes of the file, with `head` in place of their beginning, are a file whose newest
    /// snapshot is this one. Unlike `join`, sending that inflates and hashes nothing. Nil if more than half
    /// of it would be dead records.
    package var copyForPeer: (head: [UInt8], size: Int)? {
        let list =
            ends.blocks.lowerBound - UInt64(ends.header.count)..<ends.blocks.upperBound
            + UInt64(SnapshotFormat.footerSize)
        guard version == .parts, list.upperBound / 2 <= summary.joinedSize else { return nil }
        let label = SnapshotSection(id: summary.metadata.id, list: list).label
        return (SnapshotFormat.beginning(of: .parts) + label, Int(list.upperBound))
    }

    /// Makes the bytes of a `.snap` file of version 1 that has the same records, and gives them to `sink` in
    /// pieces of at least `pieceSize` bytes, but for the last. Only blocks that have lost records are
    /// compressed again. The footer comes after everything was verified.
    package func join(pieceSize: Int, to sink: ([UInt8]) throws -> Void) throws {
        rewind()
        let encoder = SnapshotEncoder(summary.metadata, threads: disk.spareThreads)
        var remains: [UInt8] = []
        while let raw = try next() {
            let isIntact = part?.isBlockIntact ?? true
            if !isIntact { remains += raw }
            if isIntact || remains.count >= Limits.snapshotBlockSize {
                encoder.add(remains)
                remains.removeAll(keepingCapacity: true)
            }
            if isIntact { encoder.add(raw, encoded: (part?.blocks ?? blocks).encoded) }
            if encoder.output.count >= pieceSize { try sink(encoder.takeOutput()) }
        }
        encoder.add(remains)
        _ = encoder.finish(recordCount: summary.recordCount)
        try sink(encoder.takeOutput())
    }

    /// The value of one record. Only the blocks that were read for it are verified.
    package func value(of key: [UInt8], in bucket: String) throws(JournalError) -> [UInt8]? {
        rewind()
        while let raw = try next(for: bucket) {
            var items = ItemReader(raw)
            do throws(SnapshotFault) {
                while try items.next() {
                    guard items.bucket == bucket else { continue }
                    let record = items.withRecord { (key: $0.copied(), value: $1.copied()) }
                    if record.key == key { return record.value }
                }
            } catch {
                throw corrupt(error)
            }
        }
        return nil
    }

    func rewind() {
        blocks.rewind()
        seen = SnapshotFooter()
        part = nil
        waiting = []
        _ = digest.finish()
        digest.update(ends.header)
    }

    /// The raw bytes of the next block of records; nil at the end, where the digests were found right.
    /// With a `bucket`, the parts of all others are passed over.
    func next(for bucket: String? = nil) throws(JournalError) -> [UInt8]? {
        while true {
            if let raw = try part?.nextLive() { return raw }
            part = nil
            if let following = waiting.popFirst() {
                if let bucket, following.bucket != bucket { continue }
                part = records(of: following, manner)
                continue
            }
            guard let raw = try nextOfFile() else { return nil }
            waiting = try parts(in: raw)[...]
            if waiting.isEmpty { return raw }
        }
    }

    /// The error for a fault in the present block.
    func corrupt(_ fault: SnapshotFault) -> JournalError { (part?.blocks ?? blocks).corrupt(fault) }

    /// A reader that is valid as long as this object.
    func blocks(in range: Range<UInt64>, _ manner: BlockReader.Manner = .gentle) -> BlockReader {
        BlockReader(ends.file, range: range, disk: disk, manner)
    }

    private func records(of part: SnapshotPart, _ manner: BlockReader.Manner) -> PartReader {
        PartReader(part, by: blocks(in: part.records, manner), version: version)
    }

    /// Gives all blocks of a part to `sink` as they are, each once its checksum is verified.
    func copy(_ part: SnapshotPart, to sink: (EncodedBlock) throws -> Void) throws {
        let (outline, records) = (blocks(in: part.outline, .copying), records(of: part, .copying))
        while try outline.next() != nil { try sink(outline.encoded) }
        while try records.next() != nil { try sink(records.blocks.encoded) }
    }

    /// The parts that a block names; none for a block of records.
    private func parts(in raw: [UInt8]) throws(JournalError) -> [SnapshotPart] {
        guard raw.first == SnapshotFormat.Item.part, newest != nil else { return [] }
        var items = ItemReader(raw)
        var parts: [SnapshotPart] = []
        do throws(SnapshotFault) {
            while !items.isAtEnd { parts.append(try SnapshotPart(reading: &items)) }
        } catch {
            throw blocks.corrupt(error)
        }
        guard parts.allSatisfy({ $0.records.upperBound < ends.blocks.lowerBound }) else {
            throw blocks.corrupt(.length)
        }
        return parts
    }

    private func nextOfFile() throws(JournalError) -> [UInt8]? {
        guard let raw = try blocks.next() else {
            guard seen.blockCount == ends.footer.blockCount, seen.rawSize == ends.footer.rawSize else {
                throw blocks.corrupt(.counts)
            }
            if seen.digest.isEmpty { seen.digest = digest.finish() }
            guard seen.digest == ends.footer.digest else { throw blocks.corrupt(.digest) }
            return nil
        }
        digest.update(raw)
        seen.blockCount += 1
        seen.rawSize += UInt64(raw.count)
        return raw
    }
}
