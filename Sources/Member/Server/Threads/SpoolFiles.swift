import CPlatform
import Journal
import Logging
import Net
import Services
import Synchronization

/// The daemon's `SpoolSpace`. All answers share a few files without names, so that a crash leaves nothing
/// behind. A file is filled once, and freed when no answer needs a piece of it.
///
/// The event loops write to the page cache. A thread for each file sends that to the disk as the `DiskPacer`
/// allows, because the kernel would write it all at once while the log waits.
final class SpoolFiles: SpoolSpace {
    private static let fileBytes = 256 << 20
    private static let filesMax = 8
    private static let cachedBytesMax = 64 << 20
    private static let stepBytes = 1 << 20
    private static let pauseAfterFailure = Duration.seconds(10)

    /// Only the stored pieces keep it alive. Its thread closes the descriptor after that.
    private final class File: Sendable {
        let handle: OpenFile
        /// The bytes that are given to pieces.
        let size = Atomic(0)
        /// After a failed sync the kernel may have dropped its pages.
        let hasFailed = Atomic(false)

        init(_ handle: OpenFile) { self.handle = handle }
    }

    private struct State {
        /// The file that is not full.
        weak var current: File?
        /// For the descriptor of each file, the bytes that have not been sent to the disk.
        var cachedBytes: [Int32: Int] = [:]
        var nextAttempt = MonotonicTime.now()
    }

    private let directory: String
    private let logger: Logger
    private let disk = SystemDisk()
    private let state = Mutex(State())

    init(in directory: String, logger: Logger) { (self.directory, self.logger) = (directory, logger) }

    var hasRoom: Bool {
        state.withLock { state in
            (state.current != nil || state.cachedBytes.count < Self.filesMax)
                && state.cachedBytes.values.reduce(0, +) < Self.cachedBytesMax && .now() >= state.nextAttempt
        } && disk.canSpare(UInt64(Self.fileBytes), at: directory)
    }

    func store(_ bytes: [UInt8]) -> Stored? {
        do {
            let (file, offset) = try allot(bytes.count)
            // The span ends with the call.
            try unsafe disk.write(file.handle, at: UInt64(offset), bytes.span.bytes)
            return { [disk] range in
                defer { extendLifetime(file) }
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
                var offset = 0
                while let pause = file.map({ writeBack($0, from: &offset) }) { Thread.pause(for: pause) }
                state.withLock { $0.cachedBytes[descriptor] = nil }
                disk.close(handle)
            }.detach()
        } catch {
            disk.close(handle)
            throw error
        }
        return file
    }

    /// Sends the next bytes of a file to the disk, and returns the pause after that.
    private func writeBack(_ file: File, from offset: inout Int) -> Duration {
        guard file.size.load(ordering: .relaxed) - offset >= Self.stepBytes else { return .milliseconds(50) }
        do { try disk.writeBack(file.handle, offset: UInt64(offset), size: UInt64(Self.stepBytes)) } catch {
            if !file.hasFailed.exchange(true, ordering: .relaxed) { noteFailure(error) }
        }
        offset += Self.stepBytes
        state.withLock { $0.cachedBytes[file.handle.descriptor]? -= Self.stepBytes }
        return disk.pacer.withTime { $0.pause(of: .spool, .awaited, at: $1) }
    }

    private func noteFailure(_ error: any Error) {
        state.withLock { ($0.current, $0.nextAttempt) = (nil, .now() + Self.pauseAfterFailure) }
        logger.warning(
            "answers cannot be written to a file, so compactions wait for slow clients",
            metadata: ["path": "\(directory)", "error": "\(error)"])
    }
}
