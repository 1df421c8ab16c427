import Raft

/// Reads a snapshot (`SnapshotFormat`) record by record: the one that has the name of its file, or else the
/// newest one in the file.
///
/// Opening checks both ends: header, footer, and that the snapshot is as long as they say. `verify` reads
/// everything and must pass before any record is believed; reading checks the same again as it goes.
package struct SnapshotReader: ~Copyable {
    private let contents: SnapshotContents
    private var block = ItemReader()
    private var recordCount: UInt64 = 0

    /// Opens a complete file. Throws `.etcdSnapshot` for etcd's own kind, `.snapshotCorrupt` for others.
    package init(path: String, disk: any Disk = SystemDisk()) throws(JournalError) {
        self.init(try SnapshotContents(path: path, disk: disk, isAwaited: true))
    }

    private init(_ contents: SnapshotContents) { self.contents = contents }

    package var summary: SnapshotSummary { contents.summary }
    package var path: String { contents.summary.path }
    package var metadata: SnapshotMetadata { contents.summary.metadata }
    package var earlier: [EntryID] { contents.earlier }
    /// The bucket of the present record.
    package var bucket: String { block.bucket }

    /// Reads the whole snapshot, and leaves the reader before the first record.
    package mutating func verify() throws(JournalError) {
        rewind()
        while try next() {}
        rewind()
    }

    /// Moves to the next record; false at the end, where counts and digest were found right.
    package mutating func next() throws(JournalError) -> Bool {
        while true {
            let isAtRecord: Bool
            do throws(SnapshotFault) { isAtRecord = try block.next() } catch { throw contents.corrupt(error) }
            if isAtRecord {
                recordCount += 1
                return true
            }
            guard let raw = try contents.next() else { break }
            block = ItemReader(raw)
        }
        guard recordCount == contents.summary.recordCount else { throw contents.corrupt(.counts) }
        return false
    }

    /// The present record; the spans end with the call.
    package func withRecord<R, E: Error>(
        _ body: (_ key: borrowing RawSpan, _ value: borrowing RawSpan) throws(E) -> R
    ) throws(E) -> R {
        try block.withRecord(body)
    }

    private mutating func rewind() {
        contents.rewind()
        block = ItemReader()
        recordCount = 0
    }
}
