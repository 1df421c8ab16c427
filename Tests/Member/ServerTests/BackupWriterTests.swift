import Glibc
import Journal
import Net
import TestSupport
import Testing

@testable import RunningMember
@testable import Server
@testable import Services

@Suite struct BackupWriterTests {
    private let directory = Scratch()
    private let arrived: Doorbell
    private let copy: SnapshotCopy
    /// More than waits in memory, and no whole number of blobs.
    private let bytes = (0..<1_500_000).map { UInt8(truncatingIfNeeded: $0 &* 31 &+ $0 >> 8) }

    init() throws {
        let arrived = try Doorbell()
        self.arrived = arrived
        copy = try SnapshotCopy(wakeReader: { arrived.ring() }, close: { close($0) })
    }

    private var whole: [UInt8] {
        let bytes = bytes
        let digest = Digest()
        unsafe digest.update(bytes.span.bytes)
        return bytes + digest.finish()
    }

    /// Writes in pieces that are not blobs.
    private static func write(_ bytes: [UInt8], with writer: BackupWriter) throws(DiskError) {
        for start in stride(from: 0, to: bytes.count, by: 50_000) {
            try writer.append(Array(bytes[start...].prefix(50_000)))
        }
        try writer.finish()
    }

    private func read() -> [UInt8] {
        var read: [UInt8] = []
        while read.count <= bytes.count {
            let remaining = bytes.count - read.count
            switch copy.next(count: remaining > 0 ? min(remaining, SnapshotCopy.blobBytes) : 32) {
            case .blob(let blob): read += blob
            case .notYet: arrived.wait()
            case .failed: return read
            }
        }
        return read
    }

    /// Runs `reader` while a thread writes that has no place for a file. Returns the failure of that thread.
    private func besidePatientWriter(_ reader: () -> Void) -> DiskError? {
        let writing = BackgroundValue("backup") { [copy, bytes] () -> DiskError? in
            defer { copy.end() }
            let writer = BackupWriter(
                of: bytes.count, to: copy, directory: "/nonexistent", patience: .seconds(600))
            do throws(DiskError) { try Self.write(bytes, with: writer) } catch { return error }
            return nil
        }
        reader()
        return writing.value()
    }

    @Test func `a reader that keeps up needs no file`() {
        let failure = besidePatientWriter { #expect(read() == whole) }
        #expect(failure == nil)
    }

    @Test func `the writer comes to its end although nobody reads`() throws {
        try Self.write(
            bytes, with: BackupWriter(of: bytes.count, to: copy, directory: directory.path, patience: .zero))
        copy.end()
        #expect(read() == whole)
    }

    @Test func `a writer that waits ends when the copy is cancelled`() {
        let failure = besidePatientWriter {
            if case .notYet = copy.next(count: SnapshotCopy.blobBytes) { arrived.wait() }
            copy.cancel()
        }
        #expect(failure == DiskError(.write, path: "/nonexistent", errno: ECANCELED))
    }

    @Test func `a file that cannot be made is named`() {
        let writer = BackupWriter(of: bytes.count, to: copy, directory: "/nonexistent", patience: .zero)
        #expect(throws: DiskError(.open, path: "/nonexistent", errno: ENOENT)) {
            try Self.write(bytes, with: writer)
        }
    }

    @Test func `without room for a file the writer waits for its reader`() {
        let writing = BackgroundValue("backup") { [copy, bytes, path = directory.path] () -> Bool in
            defer { copy.end() }
            let writer = BackupWriter(of: 1 << 60, to: copy, directory: path, patience: .zero)
            return (try? Self.write(bytes, with: writer)) != nil && !copy.leaveFile()
        }
        #expect(read() == whole && writing.value())
    }
}
