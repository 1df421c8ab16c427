import Journal
import Pacing
import Raft
import Wire

/// An open file, which is closed with this object.
package final class FileHandle: Sendable {
    let disk: any Disk
    let file: OpenFile

    init(_ path: String, _ access: FileAccess, on disk: any Disk) throws(DiskError) {
        file = try disk.open(path, access)
        self.disk = disk
    }

    deinit { disk.close(file) }
}

/// The records of a file, compressed. A stored size that equals `size` says that they are not.
struct Block {
    static let headSize = 12

    var size: UInt32
    var stored: [UInt8]

    /// The first 8 bytes of the head.
    var sizes: [UInt8] {
        var bytes: [UInt8] = []
        for number in [UInt32(stored.count), size] { bytes.append(fixed: number) }
        return bytes
    }

    func checksum(after before: UInt32) -> UInt32 { crc32c(crc32c(before, sizes[...]), stored[...]) }
}

/// The numbers of the fields in a block, which is a protobuf message.
enum Field {
    static let entry = 1
    /// Ends a batch: 1 revision, 2 compacted revision, 3 time, 4 whether it is late.
    static let moment = 2
    /// Holds for all records up to the next one.
    static let bucket = 3
    static let key = 4
    static let value = 5
}

/// Writes the blocks of one file, and then its header.
package final class FileWriter {
    private let handle: FileHandle
    private var forecast = CompressionForecast()
    /// The records of the blocks that wait until there is one for each thread.
    private var full: [[UInt8]] = []
    private var records: [UInt8] = []
    private var bucket: String?
    private var checksum: UInt32 = 0
    /// Bytes of the file so far.
    package private(set) var size = UInt64(FileHeader.size)
    /// The threads that compress. The file does not depend on them.
    package var threads = 1

    /// Only the owner may read the file, because it holds every value and the hashes of the passwords.
    init(_ path: String, on disk: any Disk) throws(DiskError) {
        handle = try FileHandle(path, .create(permissions: 0o600), on: disk)
    }

    /// Begins a base in a file that has no name, so that a crash leaves nothing of it behind.
    package static func unnamed(at path: String, on disk: any Disk) throws(DiskError) -> FileWriter {
        let writer = try FileWriter(path, on: disk)
        try disk.remove(path)
        return writer
    }

    /// Adds a record of a base. True when blocks were written.
    package func append(
        bucket name: String, key: borrowing RawSpan, value: borrowing RawSpan
    ) throws(DiskError) -> Bool {
        if bucket != name {
            records.appendField(Field.bucket, always: Array(name.utf8))
            bucket = name
        }
        records.appendField(Field.key, always: key)
        records.appendField(Field.value, always: value)
        guard records.count >= Limits.blockSize else { return false }
        let start = size
        try endBlock()
        guard size > start else { return false }
        try handle.disk.writeBack(handle.file, offset: start, size: size - start)
        return true
    }

    func append(_ batch: Batch) throws(DiskError) {
        var message: [UInt8] = []
        for entry in batch.entries {
            message.append(entry)
            records.appendField(Field.entry, always: message)
            message.removeAll(keepingCapacity: true)
            if records.count >= Limits.blockSize { try endBlock() }
        }
        message.appendField(1, batch.end.revision)
        message.appendField(2, batch.end.compacted)
        message.appendField(3, batch.end.time.microseconds)
        if batch.isLate { message.appendField(4, 1 as Int64) }
        records.appendField(Field.moment, always: message)
    }

    func append(_ block: Block) throws(DiskError) {
        checksum = block.checksum(after: checksum)
        var bytes = block.sizes
        bytes.append(fixed: checksum)
        bytes += block.stored
        // The span ends with the call.
        try unsafe handle.disk.write(handle.file, at: size, bytes.span.bytes)
        size += UInt64(bytes.count)
    }

    private func endBlock(isLast: Bool = false) throws(DiskError) {
        if !records.isEmpty { full.append(exchange(&records, with: [])) }
        guard isLast || full.count >= threads else { return }
        let drafts = exchange(&full, with: []).map { (records: $0, mayShrink: forecast.mayShrink($0)) }
        let blocks = drafts.map(onThreads: threads) { records, mayShrink in
            var stream: [UInt8] = []
            let isSmaller = mayShrink && Zlib.compress(records[...], into: &stream)
            return Block(size: UInt32(records.count), stored: isSmaller ? stream : records)
        }
        for block in blocks { try append(block) }
    }

    func sync() throws(DiskError) { try handle.disk.sync(handle.file) }

    /// Completes a base that was begun by `unnamed`, for `Archiver.offer`.
    package func finish(baseAt moment: Moment) throws(DiskError) -> FileHandle {
        _ = try finish(FileHeader(kind: .base, origin: FileHeader.Origin(), from: moment, to: moment))
        return handle
    }

    /// Completes the file, makes it durable, and only then gives it its name in `folder`.
    func publish(_ header: FileHeader, in folder: String) throws(DiskError) -> FileHeader {
        let header = try finish(header)
        try sync()
        try handle.disk.rename(handle.file.path, to: folder + "/" + header.name.text)
        try handle.disk.syncDirectory(folder)
        return header
    }

    private func finish(_ header: FileHeader) throws(DiskError) -> FileHeader {
        try endBlock(isLast: true)
        var header = header
        (header.size, header.checksum) = (size, checksum)
        let bytes = header.bytes
        // The span ends with the call.
        try unsafe handle.disk.write(handle.file, at: 0, bytes.span.bytes)
        return header
    }
}
