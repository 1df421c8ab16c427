import Raft

/// A `.snap` file that another member sends, on its way to disk.
///
///     begun ──append: written, read back and verified…──▶ finish: synced, renamed, directory synced
///
/// The file bears a temporary name until `finish`; one that is not finished is removed. One thread owns it:
/// `append` writes into the page cache and inflates what it wrote, `finish` waits for the disk.
package struct ReceivedSnapshot: ~Copyable {
    package typealias Visit = (_ bucket: String, _ key: borrowing RawSpan, _ value: borrowing RawSpan) -> Void

    private let directory: SnapshotDirectory
    private let file: UnfinishedFile
    private let blocks: ArrivingBlocks

    /// Begins a file in `directory`; no other one of the same `number` may be open.
    package init(in directory: SnapshotDirectory, number: UInt64) throws(JournalError) {
        let file = try UnfinishedFile(directory.receivingPath(number), disk: directory.disk)
        let blocks = try ArrivingBlocks(of: file.path, on: directory.disk)
        self.blocks = blocks
        file.isPaced = false
        self.directory = directory
        self.file = file
    }

    /// `visit` gets the records of the blocks that are whole now. They count only once `finish` has succeeded
    /// and has found as many.
    package mutating func append(_ bytes: [UInt8], visit: Visit = { _, _, _ in }) throws(JournalError) {
        try file.append(bytes)
        blocks.verify(upTo: file.size, visit)
    }

    /// Completes the file: returns when it is verified by its digest and on disk under its own name. Throws
    /// `.snapshotCorrupt` where it is damaged or not of `position`. `visit` gets the records of a file with
    /// parts, whose end says which are live.
    package consuming func finish(position: EntryID, visit: Visit = { _, _, _ in }) throws(JournalError)
        -> SnapshotSummary
    {
        var reader = try SnapshotReader(path: file.path, disk: directory.disk)
        if try !blocks.endsWithTheirFooter() {
            while try reader.next() {
                if blocks.isEmpty {
                    reader.withRecord { [bucket = reader.bucket] key, value in visit(bucket, key, value) }
                }
            }
        }
        guard reader.metadata.id == position else {
            throw .snapshotCorrupt(path: file.path, offset: 0, .name)
        }
        var summary = reader.summary
        summary.path = directory.usualPath(of: position)
        try file.name(summary.path)
        try directory.sync()
        return summary
    }
}
