import CPlatform
import Journal
import Logging
import Net
import Pacing
import Replication
import RunningMember
import Services
import Synchronization

/// The daemon's `SpoolSpace`. All answers share a few files without names, so that a crash leaves nothing
/// behind. A file is filled once, and freed when no answer needs a piece of it.
///
/// A thread for each file writes its pieces, because even a write to the page cache may wait for the disk. It
/// sends them on as the `Pacer` allows, because the kernel would write all at once while the WAL waits.
final class SpoolFiles: SpoolSpace {
    private static let fileBytes = 256 << 20
    private static let filesMax = 8
    private static let cachedBytesMax = 8 * unwrittenBytesMax
    private static let unwrittenBytesMax = MemoryBudget.own[.filePart]
    private static let idlePause = Duration.milliseconds(10)
    private static let stepBytes = 1 << 20
    private static let pauseAfterFailure = Duration.seconds(10)

    /// Only the stored pieces keep it alive. Its thread closes the descriptor after that.
    private final class File: Sendable {
        let handle: OpenFile
        /// The bytes that are given to pieces.
        let size = Atomic(0)
        /// After a failed sync the kernel may have dropped its pages.
        let hasFailed = Atomic(false)
        /// The pieces that are still in memory, by their offsets. One that cannot be written stays here.
        let unwritten = Mutex<[Int: [UInt8]]>([:])

        init(_ handle: OpenFile) { self.handle = handle }
    }

    private struct State {
        /// The file that is not full.
        weak var current: File?
        /// For the descriptor of each file, the bytes that have not been sent to the disk.
        var cachedBytes: [Int32: Int] = [:]
        /// The same for the bytes that are still in memory.
        var unwrittenBytes: [Int32: Int] = [:]
        var nextAttempt = MonotonicTime.now()
    }

    /// How far the thread of a file is.
    private struct Progress {
        var written = 0
        var sent = 0
        var nextSending = MonotonicTime.now()
        var isStuck = false

        var pause: Duration {
            written - sent < stepBytes ? idlePause : min(idlePause, max(.zero, nextSending - .now()))
        }
    }

    private let directory: String
    private let logger: Logger
    private let disk: SystemDisk
    private let status: MemberStatus
    private let state = Mutex(State())

    init(in directory: String, on disk: SystemDisk, status: MemberStatus = MemberStatus(), logger: Logger) {
        (self.directory, self.disk, self.status, self.logger) = (directory, disk, status, logger)
    }

    var isStalled: Bool { status.health.isWALStalled }

    var hasRoom: Bool {
        // The event loop opens a new file itself.
        if isStalled { return false }
        return state.withLock { state in
            (state.current != nil || state.cachedBytes.count < Self.filesMax)
                && state.unwrittenBytes.values.reduce(0, +) < Self.unwrittenBytesMax
                && state.cachedBytes.values.reduce(0, +) < Self.cachedBytesMax && .now() >= state.nextAttempt
        } && disk.canSpare(UInt64(Self.fileBytes), at: directory)
    }

    func store(_ bytes: [UInt8]) -> Stored? {
        // It would have the same offset as the next piece.
        if bytes.isEmpty { return { _ in [] } }
        do {
            let (file, offset) = try allot(bytes.count)
            file.unwritten.withLock { $0[offset] = bytes }
            return { [disk] range in
                defer { extendLifetime(file) }
                if let piece = file.unwritten.withLock({ $0[offset] }) { return Array(piece[range]) }
                var bytes: [UInt8] = []
                try? disk.read(
                    file.handle, at: UInt64(offset + range.lowerBound), count: range.count, into: &bytes)
                return bytes.count == range.count && !file.hasFailed.load(ordering: .relaxed) ? bytes : nil
            }
        } catch {
            noteFailure(error)
            return nil
        }
    }

    private func allot(_ count: Int) throws -> (file: File, offset: Int) {
        try state.withLock { state in
            let file = try state.current ?? open()
            let (offset, end) = file.size.add(count, ordering: .relaxed)
            state.current = end < Self.fileBytes ? file : nil
            state.cachedBytes[file.handle.descriptor, default: 0] += count
            state.unwrittenBytes[file.handle.descriptor, default: 0] += count
            return (file, offset)
        }
    }

    private func open() throws -> File {
        let descriptor = unsafe platform_open_unnamed(directory)
        guard descriptor >= 0 else { throw DiskError(.open, path: directory, errno: -descriptor) }
        let handle = OpenFile(descriptor: descriptor, path: "")
        let file = File(handle)
        do {
            try Thread(name: "spool") { [self, weak file] in
                var progress = Progress()
                while file.map({ work(on: $0, &progress) }) != nil { Thread.pause(for: progress.pause) }
                state.withLock { ($0.cachedBytes[descriptor], $0.unwrittenBytes[descriptor]) = (nil, nil) }
                disk.close(handle)
            }.detach()
        } catch {
            disk.close(handle)
            throw error
        }
        return file
    }

    private func work(on file: File, _ progress: inout Progress) {
        while !progress.isStuck, let piece = file.unwritten.withLock({ $0[progress.written] }) {
            // The span ends with the call.
            do { try unsafe disk.write(file.handle, at: UInt64(progress.written), piece.span.bytes) } catch {
                progress.isStuck = true
                return noteFailure(error)
            }
            file.unwritten.withLock { $0[progress.written] = nil }
            state.withLock { $0.unwrittenBytes[file.handle.descriptor]? -= piece.count }
            progress.written += piece.count
        }
        guard progress.written - progress.sent >= Self.stepBytes, .now() >= progress.nextSending else {
            return
        }
        do {
            try disk.writeBack(file.handle, offset: UInt64(progress.sent), size: UInt64(Self.stepBytes))
        } catch {
            if !file.hasFailed.exchange(true, ordering: .relaxed) { noteFailure(error) }
        }
        progress.sent += Self.stepBytes
        state.withLock { $0.cachedBytes[file.handle.descriptor]? -= Self.stepBytes }
        progress.nextSending = .now() + (disk.pacer?.pauseForDisk() ?? .zero)
    }

    private func noteFailure(_ error: any Error) {
        state.withLock { ($0.current, $0.nextAttempt) = (nil, .now() + Self.pauseAfterFailure) }
        logger.warning(
            "answers cannot be written to a file, so compactions wait for slow clients",
            metadata: ["path": "\(directory)", "error": "\(error)"])
    }
}
