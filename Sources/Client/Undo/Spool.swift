import EtcdAPI
import Glibc
import Journal
import SwiftProtobuf
import Transfer

/// Returns a new name for a temporary file or folder, which nobody else can guess.
package func temporaryPath() -> String {
    "\(TemporaryDirectory.defaultParent)/etcd-undo-\(UInt64.random(in: 0 ... .max))"
}

/// A list of tagged pairs that moves to a temporary file when it grows. The file has no name, so its values
/// are gone with the process. A record is the tag, four bytes of size in little-endian order, and the pair.
final class Spool {
    private static let bufferSize = 1 << 20
    private static let headSize = 5

    private let disk = SystemDisk()
    private var file: OpenFile?
    private var fileSize = 0
    /// The bytes that follow those of the file.
    private var buffer: [UInt8] = []

    deinit { if let file { disk.close(file) } }

    var size: Int { fileSize + buffer.count }

    func append(_ pair: Pair, tag: UInt8 = 0) throws {
        let bytes: [UInt8] = try pair.serializedBytes()
        buffer.append(tag)
        for place in 0..<4 { buffer.append(UInt8(truncatingIfNeeded: bytes.count >> (8 * place))) }
        buffer += bytes
        if buffer.count < Self.bufferSize { return }
        let (file, full) = (try file ?? makeFile(), buffer)
        unsafe try disk.write(file, at: UInt64(fileSize), full.span.bytes)
        fileSize += full.count
        buffer = []
    }

    private func makeFile() throws(DiskError) -> OpenFile {
        let path = temporaryPath()
        let made = try disk.open(path, .create(permissions: 0o600))
        file = made
        try disk.remove(path)
        return made
    }

    /// Appends some bytes from the start of `range` to `bytes`, and returns how many.
    private func read(_ range: Range<Int>, into bytes: inout [UInt8]) throws(DiskError) -> Int {
        let before = bytes.count
        if let file, range.lowerBound < fileSize {
            try disk.read(file, at: UInt64(range.lowerBound), count: range.count, into: &bytes)
            if bytes.count == before { throw DiskError(.read, path: file.path, errno: EIO) }
        } else {
            bytes += buffer.dropFirst(range.lowerBound - fileSize).prefix(range.count)
        }
        return bytes.count - before
    }

    /// Reads the records in a range of the bytes.
    final class Reader {
        private static let portionSize = 32 << 10

        private let spool: Spool
        private var unread: Range<Int>
        private var portion: ArraySlice<UInt8> = []

        init(_ spool: Spool, _ range: Range<Int>) { (self.spool, unread) = (spool, range) }

        func next() throws -> (tag: UInt8, pair: Pair)? {
            if portion.isEmpty, unread.isEmpty { return nil }
            let head = try take(Spool.headSize)
            let size = head.dropFirst().reversed().reduce(0) { $0 << 8 | Int($1) }
            return (head[head.startIndex], try Pair(serializedBytes: Array(try take(size))))
        }

        private func take(_ count: Int) throws(DiskError) -> ArraySlice<UInt8> {
            while portion.count < count {
                var bytes = Array(portion)
                unread.removeFirst(try spool.read(unread.prefix(max(count, Self.portionSize)), into: &bytes))
                portion = bytes[...]
            }
            defer { portion = portion.dropFirst(count) }
            return portion.prefix(count)
        }
    }
}
