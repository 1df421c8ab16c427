import Raft
import Wire

/// Header and footer of one snapshot in a `.snap` file, read and checked; the open file is the caller's.
struct SnapshotEnds {
    let file: OpenFile
    private(set) var version = SnapshotFormat.Version.whole
    /// In a file with parts: its newest section.
    private(set) var newest: SnapshotSection?
    private(set) var header: [UInt8] = []
    private(set) var footer = SnapshotFooter()
    /// Where the blocks lie between header and footer.
    private(set) var blocks: Range<UInt64> = 0..<0
    private let disk: any Disk

    /// Opens the snapshot that has the name of the file; if none has, the newest one in it.
    static func open(
        _ path: String, on disk: any Disk
    ) throws(JournalError) -> (ends: SnapshotEnds, metadata: SnapshotMetadata) {
        let file = try onDisk { () throws(DiskError) in try disk.open(path, .read) }
        var ends = SnapshotEnds(file: file, disk: disk)
        do throws(JournalError) {
            let metadata = try ends.read(ends.locate())
            return (ends, metadata)
        } catch {
            disk.close(file)
            throw error
        }
    }

    private init(file: OpenFile, disk: any Disk) {
        self.file = file
        self.disk = disk
    }

    /// Returns the bytes from header to footer.
    private mutating func locate() throws(JournalError) -> Range<UInt64> {
        func size() throws(JournalError) -> UInt64 {
            do throws(DiskError) { return try disk.size(file) } catch { throw .disk(error) }
        }
        let fixed = try load(SnapshotFormat.fixedHeaderSize, at: 0)
        guard fixed.starts(with: SnapshotFormat.magic), fixed.count == SnapshotFormat.fixedHeaderSize else {
            // Memory for the file there is, not for the largest one.
            let count = Int(min(try size(), UInt64(EtcdSnapshotFile.sizeMax)))
            if let etcds = EtcdSnapshotFile(try load(count, at: 0)) {
                throw .etcdSnapshot(path: file.path, etcds.metadata)
            }
            throw corrupt(0, fixed.starts(with: SnapshotFormat.magic) ? .length : .unknownFormat)
        }
        let number = unsafe fixed.span.bytes.littleEndianHalf(at: 8)
        guard let known = SnapshotFormat.Version(rawValue: number) else {
            throw corrupt(8, .unknownVersion(number))
        }
        version = known
        if version == .whole { return try 0..<size() }
        let last = try SnapshotSection(labelAt: SnapshotSection.newestLabelOffset, in: file, on: disk)
        let list = try last.find(SnapshotDirectory.position(namedBy: file.path), in: file, on: disk).list
        // The size is taken after the label was read, because the file may be growing.
        let end = try size()
        guard list.upperBound <= end else { throw corrupt(end, .length) }
        newest = last
        return list
    }

    private mutating func read(_ range: Range<UInt64>) throws(JournalError) -> SnapshotMetadata {
        let (start, size) = (range.lowerBound, range.upperBound - range.lowerBound)
        let fixed = try load(SnapshotFormat.fixedHeaderSize, at: start)
        guard fixed.count == SnapshotFormat.fixedHeaderSize else { throw corrupt(start, .length) }
        let metadataSize = Int(unsafe fixed.span.bytes.littleEndianHalf(at: 12))
        let headerSize = SnapshotFormat.fixedHeaderSize + metadataSize + 4
        guard metadataSize <= SnapshotFormat.metadataSizeMax,
            UInt64(headerSize + SnapshotFormat.footerSize) <= size
        else { throw corrupt(start + 12, .length) }
        let header = try load(headerSize, at: start)
        guard header.count == headerSize else { throw corrupt(start + 12, .length) }
        let stored = unsafe header.span.bytes.littleEndianHalf(at: headerSize - 4)
        let computed = unsafe crc32c(0, header.span.bytes.extracting(first: headerSize - 4))
        guard stored == computed else { throw corrupt(start, .checksum(stored: stored, computed: computed)) }
        let metadata: SnapshotMetadata
        do throws(MessageError) {
            metadata = try unsafe SnapshotMetadata(
                decoding: header.span.bytes.extracting(SnapshotFormat.fixedHeaderSize..<(headerSize - 4)))
        } catch {
            throw corrupt(start + 16, .encoding)
        }
        let footerOffset = range.upperBound - UInt64(SnapshotFormat.footerSize)
        let bytes = try load(SnapshotFormat.footerSize, at: footerOffset)
        guard bytes.count == SnapshotFormat.footerSize else { throw corrupt(footerOffset, .length) }
        do throws(SnapshotFault) {
            footer = try SnapshotFooter(decoding: bytes)
        } catch {
            throw corrupt(footerOffset, error)
        }
        guard footer.fileSize == size else { throw corrupt(footerOffset, .length) }
        self.header = header
        blocks = (start + UInt64(headerSize))..<footerOffset
        return metadata
    }

    private func corrupt(_ offset: UInt64, _ fault: SnapshotFault) -> JournalError {
        .snapshotCorrupt(path: file.path, offset: offset, fault)
    }

    private func load(_ count: Int, at offset: UInt64) throws(JournalError) -> [UInt8] {
        try disk.bytes(of: file, at: offset, count: count)
    }
}

extension Disk {
    /// Returns `count` bytes, or fewer at the end of the file.
    func bytes(of file: OpenFile, at offset: UInt64, count: Int) throws(JournalError) -> [UInt8] {
        var bytes: [UInt8] = []
        do throws(DiskError) { try read(file, at: offset, count: count, into: &bytes) } catch {
            throw .disk(error)
        }
        return bytes
    }
}
