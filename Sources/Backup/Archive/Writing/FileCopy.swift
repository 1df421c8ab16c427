import Journal

/// Writes the blocks of other files into a new one, a few at a time: a base that is brought into the archive,
/// or files of entries that are merged. The blocks are verified, and stay compressed.
final class FileCopy {
    static let temporaryName = "copy.part"

    let header: FileHeader
    private let run: Run
    private let writer: FileWriter
    private var reader: FileReader?
    /// The files of the run that follow the one being read.
    private var sources: ArraySlice<FileName>

    init(_ header: FileHeader, in run: Run, of first: FileReader?, and sources: [FileName]) throws(DiskError)
    {
        writer = try FileWriter(run.folder + "/" + Self.temporaryName, on: run.disk)
        self.header = header
        self.run = run
        self.reader = first
        self.sources = sources[...]
    }

    /// Copies some blocks. Returns the header once the file is whole and has its name.
    func step() throws(ArchiveError) -> FileHeader? {
        let end = writer.size + Limits.copyStepSize
        while writer.size < end {
            guard let block = try nextBlock() else {
                return try onDisk { () throws(DiskError) in try writer.publish(header, in: run.folder) }
            }
            try onDisk { () throws(DiskError) in try writer.append(block) }
        }
        // The sync of the next file of entries must not have to wait for much of this one.
        try onDisk { () throws(DiskError) in try writer.sync() }
        return nil
    }

    private func nextBlock() throws(ArchiveError) -> Block? {
        var name: FileName?
        do throws(Damage) {
            while true {
                name = reader?.header.name
                if let block = try reader?.nextBlock() { return block }
                name = sources.popFirst()
                guard let name else { return nil }
                reader = try FileReader(run.path(name), on: run.disk)
            }
        } catch {
            if let name { run.verify(name) }
            throw .damaged(error)
        }
    }
}
