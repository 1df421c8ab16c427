import Wire

/// Reads the records of a `SnapshotPart` block by block.
final class PartReader {
    let blocks: BlockReader
    /// Whether the block that `nextLive` has returned had no dead record.
    private(set) var isBlockIntact = true
    private let part: SnapshotPart
    private let version: SnapshotFormat.Version
    private var recordCount = 0
    private let digest = Digest()

    /// `blocks` reads the records of the part, in a file of this `version`.
    init(_ part: SnapshotPart, by blocks: BlockReader, version: SnapshotFormat.Version) {
        (self.part, self.blocks, self.version) = (part, blocks, version)
    }

    /// The raw bytes of the next block. Nil comes once, at the end, if the digest is right.
    func next() throws(JournalError) -> [UInt8]? {
        guard let raw = try blocks.next() else {
            guard digest.finish().starts(with: part.digest) else { throw blocks.corrupt(.digest) }
            return nil
        }
        digest.update(version == .partsHashedWhole ? raw : blocks.encoded.header)
        return raw
    }

    /// The same without the dead records, which may leave no bytes.
    func nextLive() throws(JournalError) -> [UInt8]? {
        guard let raw = try next() else { return nil }
        if part.dead.isEmpty { return raw }
        var (items, live) = (ItemReader(raw), ItemWriter())
        isBlockIntact = true
        do throws(SnapshotFault) {
            while try items.next() {
                if part.isDead(recordCount) {
                    isBlockIntact = false
                } else {
                    let bucket = items.bucket
                    items.withRecord { key, value in live.append(bucket: bucket, key: key, value: value) }
                }
                recordCount += 1
            }
        } catch {
            throw blocks.corrupt(error)
        }
        return isBlockIntact ? raw : live.bytes
    }
}
