import Invariants
import Raft
import Wire

/// The `.snap` file: the whole state of a member at one log position, in one stream. This is version 1,
/// which small states have and which members send each other; `SnapshotSection` describes the others.
///
/// All numbers little-endian, all checksums CRC-32C from 0.
///
///     header
///     offset  size  field
///     0       8     magic: 89 "SNAP" 0d 0a 1a
///     8       4     version, 1
///     12      4     m, bytes of metadata
///     16      m     raftpb.SnapshotMetadata (configuration, index, term)
///     16+m    4     checksum of bytes 0 ..< 16+m
///
///     block, repeated
///     0       4     r, raw bytes; never 0
///     4       4     s, stored bytes; s = r: as they are, s < r: one zlib stream
///     8       4     checksum of bytes 0 ..< 8 and of the s bytes
///     12      s     the bytes
///
///     footer, the last 76 bytes of the file
///     0       4     0 (no block has r = 0)
///     4       4     76
///     8       8     records
///     16      8     blocks
///     24      8     raw bytes of all blocks
///     32      8     bytes of the file, this footer included
///     40      32    SHA-256 of the header and the raw bytes of all blocks
///     72      4     checksum of bytes 0 ..< 72
///
/// Raw bytes of a block are items; every block begins with a bucket item and holds whole items only, so that
/// blocks can be read independently of each other:
///
///     01  varint n, n bytes                          a bucket's name: the records that follow belong to it
///     02  varint k, varint v, k bytes, v bytes       a record: key, value
///
/// A file counts only as a whole: header, every block, footer. It is written under a `tmp` name, synced,
/// renamed, and its directory synced. The first byte is none that etcd's own .snap (a protobuf message)
/// begins with, so the two are told apart.
enum SnapshotFormat {
    enum Version: UInt32 {
        case whole = 1
        /// It is only read. `SnapshotPart.digest` has the difference.
        case partsHashedWhole = 2
        case parts = 3
    }

    static let magic: [UInt8] = [0x89, 0x53, 0x4e, 0x41, 0x50, 0x0d, 0x0a, 0x1a]
    static let fixedHeaderSize = 16
    static let blockHeaderSize = 12
    static let footerSize = 76
    static let digestSize = 32
    /// More metadata than this is damage: a cluster has few members.
    static let metadataSizeMax = 1 << 20

    enum Item {
        static let bucket: UInt8 = 1
        static let record: UInt8 = 2
        /// Only in a list, and in blocks of their own (`SnapshotPart`).
        static let part: UInt8 = 3
    }

    static func beginning(of version: Version) -> [UInt8] {
        var bytes = magic
        bytes.appendLittleEndian(version.rawValue)
        return bytes
    }

    static func header(_ metadata: SnapshotMetadata) -> [UInt8] {
        var inner: [UInt8] = []
        inner.append(metadata)
        var bytes = beginning(of: .whole)
        bytes.appendLittleEndian(UInt32(inner.count))
        bytes += inner
        bytes.appendLittleEndian(unsafe crc32c(0, bytes.span.bytes))
        return bytes
    }
}

/// What the footer of a `.snap` file promises.
struct SnapshotFooter: Equatable {
    var recordCount: UInt64 = 0
    var blockCount: UInt64 = 0
    var rawSize: UInt64 = 0
    var fileSize: UInt64 = 0
    var digest: [UInt8] = []

    var bytes: [UInt8] {
        invariant(
            digest.count == SnapshotFormat.digestSize,
            "A SHA-256 digest has 32 bytes, but \(digest.count) were given.")
        var bytes: [UInt8] = []
        bytes.appendLittleEndian(0 as UInt32)
        bytes.appendLittleEndian(UInt32(SnapshotFormat.footerSize))
        for number in [recordCount, blockCount, rawSize, fileSize] { bytes.appendLittleEndian(number) }
        bytes += digest
        bytes.appendLittleEndian(unsafe crc32c(0, bytes.span.bytes))
        return bytes
    }

    /// Reads the 76 bytes of a footer.
    init(decoding bytes: [UInt8]) throws(SnapshotFault) {
        invariant(
            bytes.count == SnapshotFormat.footerSize,
            "The footer of a snapshot has \(SnapshotFormat.footerSize) bytes, but \(bytes.count) were "
                + "given.")
        let stored = unsafe bytes.span.bytes.littleEndianHalf(at: 72)
        let computed = unsafe crc32c(0, bytes.span.bytes.extracting(first: 72))
        guard stored == computed else { throw .checksum(stored: stored, computed: computed) }
        guard unsafe bytes.span.bytes.littleEndianWord(at: 0) == UInt64(SnapshotFormat.footerSize) << 32
        else {
            throw .length
        }
        recordCount = unsafe bytes.span.bytes.littleEndianWord(at: 8)
        blockCount = unsafe bytes.span.bytes.littleEndianWord(at: 16)
        rawSize = unsafe bytes.span.bytes.littleEndianWord(at: 24)
        fileSize = unsafe bytes.span.bytes.littleEndianWord(at: 32)
        digest = Array(bytes[40..<72])
    }

    init() {}
}

extension SnapshotFault: Error {}

/// A complete snapshot. Counts and sizes include its parts.
package struct SnapshotSummary: Equatable, Sendable {
    package var path: String
    package var metadata: SnapshotMetadata
    package var recordCount: UInt64
    /// Bytes before compression, and in the file.
    package var rawSize: UInt64
    package var fileSize: UInt64
    /// SHA-256, as `SnapshotFormat` defines it.
    package var digest: [UInt8]
    package var parts: [SnapshotPart]

    init(path: String, metadata: SnapshotMetadata, footer: SnapshotFooter, parts: [SnapshotPart]) {
        self.path = path
        self.metadata = metadata
        self.parts = parts
        // The sums wrap only for a file that no member wrote, whose numbers reading then refuses.
        recordCount = parts.reduce(footer.recordCount) { $0 &+ UInt64($1.liveCount) }
        rawSize = parts.reduce(footer.rawSize) { $0 &+ UInt64($1.liveSize) }
        fileSize = parts.reduce(footer.fileSize) { $0 &+ UInt64($1.outlineSize + $1.storedSize) }
        digest = footer.digest
    }

    /// About the size of a file of version 1 with the same records.
    package var joinedSize: Int {
        parts.reduce(Int(clamping: fileSize)) { $0 - $1.outlineSize - $1.storedSize + Int($1.usefulSize) }
    }
}

extension Disk {
    /// Whether the `.snap` file has parts.
    package func hasParts(at path: String) throws(JournalError) -> Bool {
        let file = try onDisk { () throws(DiskError) in try open(path, .read) }
        defer { close(file) }
        let head = try bytes(of: file, at: 0, count: Int(SnapshotSection.newestLabelOffset))
        return [.parts, .partsHashedWhole].map(SnapshotFormat.beginning).contains(head)
    }
}

extension [UInt8] {
    mutating func appendLittleEndian<Number: FixedWidthInteger>(_ value: Number) {
        for position in 0..<(Number.bitWidth / 8) {
            append(UInt8(truncatingIfNeeded: value >> Number(8 * position)))
        }
    }
}
