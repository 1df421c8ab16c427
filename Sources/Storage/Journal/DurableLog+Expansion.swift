/// Makes a log with `CompressedRecords` one that etcd and earlier releases can read.
extension DurableLog {
    /// Replaces each segment that has compressed records by a plain one, which may be far above the nominal
    /// size. It has to be called before any other thread reads the log.
    ///
    /// Both forms of a segment have the same checksums, so the log is sound after a crash or an error at any
    /// point. It has ended only if `failure` says so.
    package mutating func expand() throws(JournalError) {
        var names: [SegmentName] = []
        for name in try Self.segmentNames(in: directory, disk: disk) where try hasCompressedRecords(name) {
            names.append(name)
        }
        // The mark and the stale sectors concern only the last segment, so that one is left plain.
        if names.last == segments.last?.name {
            // The segment ends below its nominal size, which after a crash must not look like a loss.
            mark.reserved = 0
            do throws(DiskError) {
                try markSync()
                if let markFile { try disk.sync(markFile) }
            } catch {
                throw .disk(error)
            }
            try write(synced: true, endsSegment: true)
        }
        for name in names { try expand(name) }
    }

    /// What follows damage does not count, because no release reads it.
    private func hasCompressedRecords(_ name: SegmentName) throws(JournalError) -> Bool {
        var reader = LogReader(file: joined(directory, name.text), disk: disk)
        do throws(JournalError) {
            while let record = try reader.next() { if record.isCompressed { return true } }
        } catch {
            if case .disk = error { throw error }
        }
        return false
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
