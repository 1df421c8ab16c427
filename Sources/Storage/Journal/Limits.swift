import Pacing

/// The journal's bounds, and what happens at each.
enum Limits {
    /// A segment filled to this share (1/n) has its successor prepared in the background.
    static let prepareAtOneIn: UInt64 = 4

    /// The zeros that the filler writes at once.
    static let fillChunkSize = 512 << 10

    /// The largest `Disk.writeUnit`: no disk in use has larger blocks.
    static let blockSize = 4096

    /// The sector a disk writes whole or not at all; torn writes are recognised by it.
    static let sectorSize: UInt64 = 512

    /// The length word, the fields and the padding around the data of a record.
    static let recordOverheadMax = 8 + 14 + 7

    /// Records with more bytes of data are not searched for a flipped bit when their checksum is wrong: the
    /// larger they are, the more often chance finds one in a record that a crash has torn.
    static let flipSearchMax = 64 * 1024

    /// Terms at or above it are damage: a term grows by one per election, a member id read in a term's
    /// place is a 64-bit hash.
    static let termEnd: UInt64 = 1 << 48

    /// Data of entries that a start keeps in memory although the database has them: they are for members that
    /// lag behind, which are sent a snapshot where there was more.
    static let appliedDataMax = MemoryBudget.own[.entries]

    /// Bytes read ahead from a segment or a snapshot.
    static let readChunkSize = 1 << 20

    /// Capacity the batch buffer keeps between saves; a larger batch gives its memory back. A power of two
    /// times `blockSize`.
    static let batchBufferKept = 8 << 20

    /// Raw bytes after which a snapshot block is closed; a block exceeds it by at most one record.
    /// One costs some 0.3 ms of CPU (256 KiB: 2 ms and more): the grain of the pacing, for which an event
    /// loop on the same core may have to wait. Such independent streams take 4 % more than ones of 256 KiB.
    static let snapshotBlockSize = 32 << 10

    /// Written snapshot bytes after which writeback is started, so that the final sync is short. A sync of
    /// the log may have to wait until the disk has written as many.
    static let snapshotWritebackSize: UInt64 = 512 << 10

    /// The raw bytes from which blocks are given to so many threads. A single thread takes one block at a
    /// time, so that it can pause after each.
    static func batchSize(forThreads threads: Int) -> Int { threads == 1 ? 1 : partSizes.upperBound / 2 }

    /// A part of which this share is live is copied into a new file as it is, with its dead records.
    static let copiedShareMin = 0.875

    /// Bytes of the keys and values of a new part. Fewer records at the end of a bucket stay in the list and
    /// are compressed again by the next snapshot. A part is in memory while it is written, and exceeds the
    /// upper bound by at most one record.
    static let partSizes = (256 << 10)...MemoryBudget.own[.filePart]

    /// The end of a bucket needs this many times the lower bound to become the first part of a file.
    static let firstPartFactor = 4

    /// A new file is begun when the old one has this many times the bytes that its live records need: as many
    /// as snapshots are kept, within these bounds. So it takes about the room of whole files, and with n
    /// times, at most 1 / (n - 1) of what is written is written again, however large the store is.
    static let snapshotGrowth = 2...5
}
