import Raft

/// Writes one `.snap` file (`SnapshotFormat`), record by record.
///
/// The caller brings the records in the order they shall be read, keeps its LMDB snapshot open meanwhile,
/// and paces the work as `PacedWork`. One thread owns it; memory is one block and its compressed form.
/// A writer that is not finished removes what it wrote. The file has version 1, unless the writer comes from
/// a `SnapshotAssembly` and writes the list of a `SnapshotSection`.
package struct SnapshotWriter: ~Copyable {
    package let metadata: SnapshotMetadata
    /// The bytes of new parts that were given to zlib.
    var compressedBefore = 0
    private let directory: SnapshotDirectory
    /// Where the section begins, if this is its list.
    private let sectionStart: UInt64?
    private let parts: [SnapshotPart]
    private let file: UnfinishedFile
    private let encoder: SnapshotEncoder
    private var block: ItemWriter
    private var recordCount: UInt64 = 0

    /// Begins the file of `metadata` in `directory`, under a temporary name. A state that another member has
    /// sent has the `number` of that transfer, because others of the same position may be written meanwhile.
    package init(
        in directory: SnapshotDirectory, metadata: SnapshotMetadata, receivedAs number: UInt64? = nil
    ) throws(JournalError) {
        let temporary = number.map(directory.receivingPath) ?? directory.temporaryPath(of: metadata.id)
        let file = try UnfinishedFile(temporary, disk: directory.disk)
        try self.init(to: file, in: directory, metadata: metadata, parts: [], sectionStart: nil)
    }

    /// `parts` are those that the blocks of the file will name.
    init(
        to file: UnfinishedFile, in directory: SnapshotDirectory, metadata: SnapshotMetadata,
        parts: [SnapshotPart], sectionStart: UInt64?
    ) throws(JournalError) {
        let encoder = SnapshotEncoder(metadata)
        try file.append(encoder.takeOutput())
        self.metadata = metadata
        self.directory = directory
        self.parts = parts
        self.sectionStart = sectionStart
        self.file = file
        self.encoder = encoder
        block = ItemWriter()
    }

    /// The bytes that this snapshot has given to zlib, and those that it has written, with the footer.
    package var compressedSize: Int { compressedBefore + Int(encoder.footer.rawSize) }
    package var writtenSize: Int { Int(file.size - (sectionStart ?? 0)) + SnapshotFormat.footerSize }

    /// Adds a record. True when a block was compressed and written: the moment to pause.
    @discardableResult
    package mutating func append(
        bucket: String, key: borrowing RawSpan, value: borrowing RawSpan
    ) throws(JournalError) -> Bool {
        block.append(bucket: bucket, key: key, value: value)
        recordCount += 1
        guard block.isFull else { return false }
        try write(block.bytes, recordCount: 0)
        block.clear()
        return true
    }

    /// Writes a block. `recordCount` is the number of its records that `append` has not counted.
    mutating func write(_ raw: [UInt8], recordCount: Int) throws(JournalError) {
        self.recordCount += UInt64(recordCount)
        encoder.add(raw)
        try file.append(encoder.takeOutput())
    }

    /// Completes the file: returns when it is on disk under its own name.
    package consuming func finish() throws(JournalError) -> SnapshotSummary {
        encoder.add(block.bytes)
        let footer = encoder.finish(recordCount: recordCount)
        let path = directory.usualPath(of: metadata.id)
        try file.append(encoder.takeOutput())
        if let sectionStart {
            let label = SnapshotSection(id: metadata.id, list: (file.size - footer.fileSize)..<file.size)
                .label
            try file.write(label, at: sectionStart)
            try file.keep()
            try file.write(label, at: SnapshotSection.newestLabelOffset)
        }
        try file.name(path)
        try directory.sync()
        return SnapshotSummary(path: path, metadata: metadata, footer: footer, parts: parts)
    }
}

/// Makes the bytes of a `.snap` file of version 1, or of a list, from the raw bytes of its blocks.
final class SnapshotEncoder {
    /// What was made and not taken yet.
    private(set) var output: [UInt8]
    private(set) var footer = SnapshotFooter()
    private let blocks = BlockEncoder()
    private let threads: Int
    /// The blocks that were added and are not in `output` yet, and `footer.rawSize` before them.
    private var waiting: [(raw: [UInt8], encoded: EncodedBlock?)] = []
    private var encodedSize: UInt64 = 0
    private let digest = Digest()

    init(_ metadata: SnapshotMetadata, threads: Int = 1) {
        self.threads = threads
        let header = SnapshotFormat.header(metadata)
        output = header
        digest.update(header)
    }

    /// Adds a block, unless `raw` is empty. One that is `encoded` already is not compressed again.
    func add(_ raw: [UInt8], encoded: EncodedBlock? = nil) {
        guard !raw.isEmpty else { return }
        digest.update(raw)
        waiting.append((raw, encoded))
        footer.blockCount += 1
        footer.rawSize += UInt64(raw.count)
        if footer.rawSize - encodedSize >= Limits.batchSize(forThreads: threads) { encodeWaiting() }
    }

    private func encodeWaiting() {
        var made = blocks.encode(waiting.filter { $0.encoded == nil }.map(\.raw), onThreads: threads)[...]
        for block in waiting { output += (block.encoded ?? made.removeFirst()).bytes }
        (waiting, encodedSize) = ([], footer.rawSize)
    }

    /// Adds the footer.
    func finish(recordCount: UInt64) -> SnapshotFooter {
        encodeWaiting()
        footer.recordCount = recordCount
        footer.digest = digest.finish()
        footer.fileSize += UInt64(output.count + SnapshotFormat.footerSize)
        output += footer.bytes
        return footer
    }

    func takeOutput() -> [UInt8] {
        defer { output = [] }
        footer.fileSize += UInt64(output.count)
        return output
    }
}
