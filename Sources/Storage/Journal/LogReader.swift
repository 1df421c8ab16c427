import Raft

/// Reads a log without locking or changing it, even while a member writes it.
///
/// It returns the records of all segments in order, and checks each like recovery does (`SegmentReader`).
/// `LogAudit` checks whether they fit together. The log ends where it ended when it was read. `lookAgain`
/// continues from there.
package struct LogReader: ~Copyable {
    package let directory: String
    private let disk: any Disk
    /// Segments from the first one read to the last known, without gaps.
    package private(set) var segments: [SegmentName]
    /// Which of them is being read.
    private var position = -1
    private var file: OpenFile?
    private var reader: SegmentReader?
    private var record: Record?
    /// Records of the present segment so far.
    private var count = 0
    /// True if it reads one file, and not the other segments of its directory.
    private var isLoneFile = false

    /// Begins with the segment that holds `index`. Throws `.noSegment`, and `.sequenceGap` for a missing one.
    package init(
        in directory: String, from index: LogIndex = LogIndex(0), disk: any Disk = SystemDisk()
    ) throws(JournalError) {
        let directory = withoutTrailingSlashes(directory)
        self.init(try Self.segments(in: directory, from: index, disk: disk), in: directory, disk: disk)
    }

    /// Reads one segment by itself, which may have been copied under another name.
    package init(file path: String, disk: any Disk = SystemDisk()) {
        let name = String(path.split(separator: "/").last ?? "")
        let segment = SegmentName(name) ?? SegmentName(sequence: 0, firstIndex: LogIndex(0))
        self.init([segment], in: name == path ? "." : String(path.dropLast(name.count)), disk: disk)
        self.path = path
        isLoneFile = true
    }

    private init(_ segments: [SegmentName], in directory: String, disk: any Disk) {
        self.segments = segments
        self.directory = directory
        self.disk = disk
        path = joined(directory, segments[0].text)
    }

    private static func segments(
        in directory: String, from index: LogIndex, disk: any Disk
    ) throws(JournalError) -> [SegmentName] {
        let names = try DurableLog.segmentNames(in: directory, disk: disk)
        // Index 0: whatever there is, from the oldest segment on.
        let start = index == LogIndex(0) ? names.indices.first : names.lastIndex { $0.firstIndex <= index }
        guard let start else { throw .noSegment(directory: directory, from: index) }
        for (earlier, later) in zip(names[start...], names[start...].dropFirst()) {
            guard later.sequence == earlier.sequence + 1 else {
                throw .sequenceGap(
                    directory: directory, expected: earlier.sequence + 1, found: later.sequence)
            }
        }
        return Array(names[start...])
    }

    deinit { if let file { disk.close(file) } }

    /// Path of the segment being read.
    package private(set) var path: String
    /// Its number in `segments`.
    package var segment: Int { max(position, 0) }
    /// Where the next record begins in it.
    package var offset: UInt64 { reader?.offset ?? 0 }
    /// The size of its file.
    var size: UInt64 { reader?.size ?? 0 }
    /// The running checksum.
    package var checksum: UInt32 { reader?.checksum ?? 0 }

    /// The next record; nil at the end of the log.
    package mutating func next() throws(JournalError) -> LogRecord? {
        while true {
            if reader == nil {
                guard try openNext() else { return nil }
            }
            record = try reader?.next()
            if let record {
                count += 1
                let dataOffset = reader?.dataOffset(of: record) ?? 0
                return LogRecord(
                    kind: record.kind, segment: position, offset: record.offset, dataOffset: dataOffset,
                    dataSize: record.data.count, checksum: checksum, isCompressed: record.isCompressed)
            }
            if position == segments.count - 1 { return nil }
            // Its checksum and metadata records. Without any, the chain would go unnoticed over the hole.
            guard count >= 2 else { throw .malformed(path: path, offset: 0, .structure) }
            guard try openNext() else { return nil }
        }
    }

    /// The data of the record returned last.
    package func withData<R, E: Error>(_ body: (borrowing RawSpan) throws(E) -> R) throws(E) -> R {
        guard let reader, let record else {
            fatalError("Data was asked for before next() returned a record.")
        }
        return try reader.withData(of: record, body)
    }

    /// Moves behind the record that `next` refused, or, when its length cannot be believed, to the next
    /// segment. False when there is nothing more.
    package mutating func passOver() throws(JournalError) -> Bool {
        if try reader?.passOver() ?? false { return true }
        return try openNext()
    }

    /// Looks for what was written since: `next` may find more. True when a new segment has begun.
    package mutating func lookAgain() throws(JournalError) -> Bool {
        let names = isLoneFile ? [] : try DurableLog.segmentNames(in: directory, disk: disk)
        let new = names.filter { $0.sequence > segments[segments.count - 1].sequence }
        segments += new
        guard let file, let reader else { return !new.isEmpty }
        // Swift 6.2 crashes here on an assignment to `self.reader?.expanded`.
        var resumed = try SegmentReader(
            disk: disk, file: file, isLast: position == segments.count - 1, checksum: reader.checksum,
            from: reader.offset)
        resumed.expanded = reader.expanded
        self.reader = resumed
        return !new.isEmpty
    }

    private mutating func openNext() throws(JournalError) -> Bool {
        guard position + 1 < segments.count else { return false }
        let checksum = checksum
        if let file { disk.close(file) }
        (file, reader, count) = (nil, nil, 0)
        position += 1
        // Once for a segment: made for each record, the names took two thirds of the time of a start.
        if !isLoneFile { path = joined(directory, segments[position].text) }
        let opened = try onDisk { () throws(DiskError) in try disk.open(path, .read) }
        file = opened
        reader = try SegmentReader(
            disk: disk, file: opened, isLast: position == segments.count - 1, checksum: checksum)
        return true
    }
}

/// One sound record of a log that is being looked at.
package struct LogRecord: Equatable, Sendable {
    package var kind: RecordKind
    /// Number of its segment in `LogReader.segments`.
    package var segment: Int
    /// Where its length word lies, and its data.
    package var offset: UInt64
    package var dataOffset: UInt64
    package var dataSize: Int
    /// The running checksum up to and with it.
    package var checksum: UInt32
    /// Entries that are compressed together have the offset and the checksum of the record that holds them.
    package var isCompressed = false
}

/// What the data of a record says.
package enum LogContent: Equatable, Sendable {
    case checksum
    case metadata(LogMetadata)
    /// `data` is a range of the record's data.
    case entry(EntryID, Entry.Kind, data: Range<Int>)
    case state(HardState)
    case snapshot(SnapshotRecord)

    package init(_ kind: RecordKind, decoding bytes: borrowing RawSpan) throws(MessageError) {
        switch kind {
        case .checksum: self = .checksum
        case .metadata: self = .metadata(try LogMetadata(decoding: bytes))
        case .entry:
            let (id, kind, data) = try Entry.head(of: bytes)
            self = .entry(id, kind, data: data)
        case .state: self = .state(try HardState(decoding: bytes))
        case .snapshot: self = .snapshot(try SnapshotRecord(decoding: bytes))
        }
    }
}
