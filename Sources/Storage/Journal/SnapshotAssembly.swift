import Invariants
import Pacing
import Raft

/// Puts a snapshot together from parts of the one before, new parts, and records in the list itself. One that
/// gets no parts becomes a file of version 1.
///
/// The caller brings buckets and records in the order they shall be read. Every `pace` is called after about
/// one block of work; it may pause, or throw to give the snapshot up.
package final class SnapshotAssembly {
    /// Where the shared parts are.
    package enum Base {
        /// The snapshot is appended to that file.
        case continued(SnapshotBase)
        /// A new file is begun, into which they are copied.
        case copied(SnapshotBase)
    }

    private let base: Base?
    private let work: PacedWork?
    private let directory: SnapshotDirectory
    private let metadata: SnapshotMetadata
    /// The file that the section is added to, and where the section begins. Nil before the first part.
    private var section: (file: UnfinishedFile, start: UInt64)?
    private var parts: [SnapshotPart] = []
    /// The blocks of the list. Those without records name parts.
    private var blocks: [PartDraft.Block] = []
    /// The parts of the base in the present bucket that the records have not passed yet.
    private var inherited: ArraySlice<SnapshotPart> = []
    private var draft = PartDraft(bucket: "")
    private let encoder = BlockEncoder()

    /// Without a `base` a new file is begun.
    package init(
        in directory: SnapshotDirectory, metadata: SnapshotMetadata, base: Base?
    ) throws(JournalError) {
        self.directory = directory
        self.metadata = metadata
        self.base = base
        work = directory.disk.pacer.map { PacedWork($0, reducing: .snapshot) }
        if case .continued(let base) = base { try beginSection(in: base.file) }
    }

    /// `parts` are those of the base, and say what is dead in them now.
    package func begin(bucket: String, sharing parts: [SnapshotPart]) {
        invariant(draft.part.recordCount == 0, "A bucket of a snapshot was begun before the last had ended.")
        draft = PartDraft(bucket: bucket)
        inherited = parts[...]
    }

    /// Adds a record unless a shared part has it; such records may as well be left out. In a bucket whose
    /// records are never altered each has its `checksum`, for the outline.
    package func append(
        key: borrowing RawSpan, value: borrowing RawSpan, checksum: UInt32?, pace: () throws -> Void
    ) throws {
        while inherited.first?.endsBefore(key) == true { try share(inherited.removeFirst(), pace: pace) }
        if inherited.first?.isStale == false { return }
        if draft.append(key: key, value: value, checksum: checksum) { try pace() }
        // An altered record costs its whole part, so the parts in which that happens are small.
        let sizeMax = checksum == nil ? 2 * directory.partSizes.lowerBound : directory.partSizes.upperBound
        if draft.part.size >= sizeMax { try writeDraft(pace: pace) }
    }

    /// Ends the present bucket. Its last records go into the list if they are too few for a part.
    package func endBucket(pace: () throws -> Void) throws {
        while let part = inherited.popFirst() { try share(part, pace: pace) }
        // A small state is cheap to write whole, and its snapshots then have no damage in common.
        let sizeMin = directory.partSizes.lowerBound * (section == nil ? Limits.firstPartFactor : 1)
        if draft.part.size >= sizeMin { return try writeDraft(pace: pace) }
        blocks += draft.blocks
        draft = PartDraft(bucket: "")
    }

    /// Writes the list. The snapshot then only has to be finished.
    package func intoWriter(pace: () throws -> Void) throws -> SnapshotWriter {
        let file = try section?.file ?? newFile()
        var writer = try SnapshotWriter(
            to: file, in: directory, metadata: metadata, parts: parts, sectionStart: section?.start)
        writer.compressedBefore = encoder.rawSize
        for block in blocks {
            try writer.write(block.raw, recordCount: block.recordCount)
            try pace()
        }
        return writer
    }

    private func newFile() throws(JournalError) -> UnfinishedFile {
        try UnfinishedFile(directory.temporaryPath(of: metadata.id), disk: directory.disk)
    }

    private func beginSection(in file: UnfinishedFile) throws(JournalError) {
        section = (file, file.size)
        try file.append([UInt8](repeating: 0, count: SnapshotSection.labelSize))
    }

    private func share(_ part: SnapshotPart, pace: () throws -> Void) throws {
        guard !part.isStale, part.liveCount > 0 else { return }
        try writeDraft(pace: pace)
        var placed = part
        if case .copied(let base) = base {
            let file = try fileForPart()
            placed.offset = Int(file.size)
            try base.contents.copy(part) {
                try file.append($0.bytes)
                try pace()
            }
        }
        add(placed)
    }

    private func fileForPart() throws(JournalError) -> UnfinishedFile {
        if let section { return section.file }
        let file = try newFile()
        try file.append(SnapshotSection.beginning)
        try beginSection(in: file)
        return file
    }

    private func writeDraft(pace: () throws -> Void) throws {
        guard draft.part.recordCount > 0 else { return }
        let full = draft
        draft = PartDraft(bucket: full.part.bucket)
        add(try full.write(to: fileForPart(), by: encoder, onThreads: work?.threads ?? 1, pace: pace))
    }

    private func add(_ part: SnapshotPart) {
        parts.append(part)
        if let last = blocks.indices.last, blocks[last].recordCount == 0,
            blocks[last].raw.count < Limits.snapshotBlockSize
        {
            blocks[last].raw += part.item
        } else {
            blocks.append((part.item, 0))
        }
    }
}
