import Glibc
import Journal
import Pacing
import Raft
import Wire

/// Reads one file from its beginning. Nothing of a block is handed out before its checksum was verified.
final class FileReader {
    let header: FileHeader
    private let handle: FileHandle
    private let actualSize: UInt64
    /// The blocks that were inflated ahead, the next one last. Those that cannot be have no records.
    private var ahead: [Result<(start: UInt64, records: [UInt8]?), Damage>] = []
    private var offset = UInt64(FileHeader.size)
    private var checksum: UInt32 = 0

    private var path: String { handle.file.path }

    convenience init(_ path: String, on disk: any Disk) throws(Damage) {
        let handle: FileHandle
        do throws(DiskError) { handle = try FileHandle(path, .read, on: disk) } catch {
            throw Damage(path, error.errno == ENOENT ? .missing : .unreadable(error))
        }
        try self.init(handle)
    }

    init(_ handle: FileHandle) throws(Damage) {
        var bytes: [UInt8] = []
        let size: UInt64
        do throws(DiskError) {
            size = try handle.disk.size(handle.file)
            try handle.disk.read(handle.file, at: 0, count: FileHeader.size, into: &bytes)
        } catch {
            throw Damage(handle.file.path, .unreadable(error))
        }
        header = try FileHeader(bytes, path: handle.file.path)
        actualSize = size
        self.handle = handle
    }

    /// Whether the file has the size that its header says.
    var hasItsSize: Bool { actualSize == header.size }

    /// The next block, or nil at the end of the file.
    func nextBlock() throws(Damage) -> Block? {
        if offset == header.size {
            guard checksum == header.checksum else { throw Damage(path, .checksum) }
            guard hasItsSize else { throw Damage(path, at: offset, .content) }
            return nil
        }
        let head = try read(Block.headSize, at: offset)
        let stored = try read(Int(head.fixed(at: 0) as UInt32), at: offset + UInt64(Block.headSize))
        let block = Block(size: head.fixed(at: 4), stored: stored)
        checksum = block.checksum(after: checksum)
        guard checksum == head.fixed(at: 8) else { throw Damage(path, at: offset, .checksum) }
        offset += UInt64(Block.headSize + stored.count)
        return block
    }

    private func read(_ count: Int, at start: UInt64) throws(Damage) -> [UInt8] {
        guard start + UInt64(count) <= header.size else { throw Damage(path, at: offset, .checksum) }
        var bytes: [UInt8] = []
        if start + UInt64(count) <= actualSize {
            do throws(DiskError) {
                try handle.disk.read(handle.file, at: start, count: count, into: &bytes)
            } catch { throw Damage(path, at: start, .unreadable(error)) }
        }
        guard bytes.count == count else { throw Damage(path, at: actualSize, .cut(size: header.size)) }
        return bytes
    }

    /// Inflates a block on each spare thread. Damage is thrown only when its turn has come.
    private func nextRecords() throws(Damage) -> (start: UInt64, records: [UInt8]?)? {
        if let next = ahead.popLast() { return try next.get() }
        let threads = handle.disk.spareThreads
        var blocks: [(start: UInt64, block: Block)] = []
        do throws(Damage) {
            while blocks.count < threads, case let start = offset, let block = try nextBlock() {
                blocks.append((start, block))
            }
        } catch {
            ahead = [.failure(error)]
        }
        let inflated = blocks.map(onThreads: threads) { start, block in
            (start: start, records: Zlib.expand(block.stored[...], to: Int(block.size)))
        }
        ahead += inflated.reversed().map { .success($0) }
        return try ahead.popLast()?.get()
    }

    private enum Step { case goOn, stop, refuse }

    /// Calls `body` with the number and the bytes of each field of each block. False when it was stopped.
    private func forEachField(_ body: (Int, borrowing RawSpan) -> Step) throws(Damage) -> Bool {
        while let block = try nextRecords() {
            let refusal = Damage(path, at: block.start, .content)
            guard let records = block.records else { throw refusal }
            let bytes = unsafe records.span.bytes
            var cursor = WireCursor()
            while cursor.offset < bytes.byteCount {
                guard let field = try? cursor.next(in: bytes), case .bytes(let range) = field.value else {
                    throw refusal
                }
                switch body(field.number, bytes.extracting(range)) {
                case .goOn: continue
                case .stop: return false
                case .refuse: throw refusal
                }
            }
        }
        return true
    }

    /// Calls `body` with each record of a base, until it returns false.
    func forEachRecord(
        _ body: (_ bucket: String, _ key: borrowing RawSpan, _ value: borrowing RawSpan) -> Bool
    ) throws(Damage) {
        var (bucket, key) = ("", [UInt8]())
        _ = try forEachField { number, bytes in
            switch number {
            case Field.bucket: bucket = String(decoding: bytes.copied(), as: UTF8.self)
            case Field.key: key = bytes.copied()
            case Field.value:
                let key = key
                // The span ends with the call.
                let goesOn = unsafe body(bucket, key.span.bytes, bytes)
                return goesOn ? .goOn : .stop
            default: return .refuse
            }
            return .goOn
        }
    }

    /// Calls `body` with each batch of a file of entries, until it returns false.
    func forEachBatch(_ body: (Batch) -> Bool) throws(Damage) {
        var (entries, index) = ([Entry](), header.from.index)
        let isWhole = try forEachField { number, bytes in
            if number == Field.entry {
                guard let entry = try? Entry(decoding: bytes), entry.index == index + 1,
                    entry.index <= header.to.index
                else { return .refuse }
                entries.append(entry)
                index = entry.index
                return .goOn
            }
            guard number == Field.moment, !entries.isEmpty, let fields = try? Fields(decoding: bytes) else {
                return .refuse
            }
            let end = Moment(
                index: index, revision: fields.number(1), compacted: fields.number(2),
                time: Timestamp(microseconds: fields.number(3)))
            var batch = Batch(entries, end: end)
            batch.isLate = fields.number(4) != 0
            entries = []
            return body(batch) ? .goOn : .stop
        }
        if isWhole, index != header.to.index || !entries.isEmpty { throw Damage(path, at: offset, .content) }
    }
}
