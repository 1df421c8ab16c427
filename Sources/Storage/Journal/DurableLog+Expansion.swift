import Glibc
import Pacing

/// Makes a log with `CompressedRecords` one that etcd and earlier releases can read.
extension DurableLog {
    /// Replaces each segment that has compressed records by a plain one, which may be far above the nominal
    /// size. It has to be called before any other thread reads the log.
    ///
    /// Both forms of a segment have the same checksums, so the log is sound after a crash or an error at any
    /// point. It has ended only if `failure` says so.
    ///
    /// Nothing is changed unless all segments fit, and the space of so many stays free afterwards.
    package mutating func expand(leavingSegments count: Int = 0) throws(JournalError) {
        let reserve = PackedSize(options.segmentSize) * count
        let (names, growth, largest) = try expansion()
        if names.isEmpty { return }
        if let free = disk.freeBytes(at: directory), PackedSize(free) < growth + max(largest, reserve) {
            throw .disk(DiskError(.write, path: directory, errno: ENOSPC))
        }
        // The mark and the stale sectors concern only the last segment, so that one is left plain.
        if names.last == segments.last?.name { try write(synced: true, endsSegment: true) }
        for name in names { try expand(name) }
    }

    /// The free bytes that `expand` needs.
    package func roomToExpand() throws(JournalError) -> PackedSize {
        let (_, growth, largest) = try expansion()
        return growth + largest
    }

    /// The compressed segments, the bytes that they would gain, and the size of the largest.
    private func expansion() throws(JournalError) -> (
        names: [SegmentName], growth: PackedSize, largest: PackedSize
    ) {
        var (names, growth, largest) = ([SegmentName](), PackedSize(0), PackedSize(0))
        for name in try Self.segmentNames(in: directory, disk: disk) {
            guard let (packed, plain) = try sizesIfCompressed(name) else { continue }
            names.append(name)
            (growth, largest) = (growth + PackedSize(plain.bytes) - packed, max(largest, packed))
        }
        return (names, growth, largest)
    }

    /// Whether the compressed segments would be larger than so many usual ones.
    package func exceedsIfPlain(segments count: Int) throws(JournalError) -> Bool {
        var size = 0
        for name in try Self.segmentNames(in: directory, disk: disk) {
            size += try sizesIfCompressed(name)?.1.bytes ?? 0
        }
        return size / Int(options.segmentSize) >= count
    }

    /// The bytes of its records now, and at most afterwards. What follows damage does not count, because no
    /// release reads it.
    private func sizesIfCompressed(_ name: SegmentName) throws(JournalError) -> (PackedSize, PlainSize)? {
        var reader = LogReader(file: joined(directory, name.text), disk: disk)
        var (plain, isCompressed) = (PlainSize(0), false)
        do throws(JournalError) {
            while let record = try reader.next() {
                plain += PlainSize(record.dataSize + Limits.recordOverheadMax)
                if record.isCompressed { isCompressed = true }
            }
        } catch {
            if case .disk = error { throw error }
        }
        return isCompressed ? (PackedSize(reader.offset), plain) : nil
    }

    private mutating func expand(_ name: SegmentName) throws(JournalError) {
        let (disk, directory, path) = (disk, directory, joined(directory, name.text))
        var file = try onDisk { () throws(DiskError) in
            try disk.open(joined(directory, "plain.tmp"), .create(permissions: 0o600))
        }
        defer { disk.close(file) }
        do throws(JournalError) {
            try copyPlain(path, to: file)
            try onDisk { () throws(DiskError) in
                _ = try disk.lock(file)
                try disk.sync(file)
                try disk.rename(file.path, to: path)
            }
        } catch {
            try? disk.remove(file.path)  // or else the next start does
            throw error
        }
        file.path = path
        reuse.finished[name.sequence] = nil
        if let held = segments.firstIndex(where: { $0.name == name }) { swap(&segments[held].file, &file) }
        try onDisk { () throws(DiskError) in try disk.syncDirectory(directory) }
    }

    private func copyPlain(_ path: String, to file: OpenFile) throws(JournalError) {
        var reader = LogReader(file: path, disk: disk)
        var record = try reader.next()
        var plain = RecordBuffer(checksum: reader.checksum)
        while let kind = record?.kind {
            reader.withData { plain.append(kind, data: $0) }
            record = try reader.next()
            guard record == nil || plain.newsSize >= Limits.readChunkSize else { continue }
            do throws(DiskError) {
                try plain.withBlocks { [disk] offset, blocks throws(DiskError) in
                    try disk.write(file, at: offset, blocks)
                }
                if record == nil { try disk.truncate(file, size: plain.end) }
            } catch {
                throw .disk(error)
            }
            plain.settle()
        }
        // A lone file is read like a last segment, in which a hole would look like the end.
        guard reader.offset == reader.size else {
            throw .malformed(path: path, offset: reader.offset, .structure)
        }
    }
}
