import Glibc
import Invariants
import Net
import Synchronization

/// Passes a copy of the database from the thread that writes it to the event loop that sends it.
///
/// A few blobs wait in memory. A writer that does not want to wait for the reader any longer puts all
/// further bytes into a file, which is read after those blobs.
package final class SnapshotCopy: Sendable {
    package static let blobBytes = 32_768
    static let blobsMax = 20
    /// A side that waits is woken when it can go on for as many blobs.
    private static let blobsPerWakeUp = 8

    /// What the reader finds.
    enum Next {
        case blob([UInt8])
        /// `wakeReader` is called when there is more.
        case notYet
        case failed(String)
    }

    private struct State {
        var blobs: [[UInt8]] = []
        var file: (descriptor: Int32, unread: Range<Int>)?
        var failure: String?
        var isEnded = false
        var isCancelled = false
        var isReaderWaiting = false

        /// Whether the reader has to be woken now; true once for each wait.
        mutating func endsWait() -> Bool {
            guard isReaderWaiting, isEnded || file != nil || blobs.count >= blobsPerWakeUp else {
                return false
            }
            isReaderWaiting = false
            return true
        }
    }

    private let state = Mutex(State())
    private let room: Doorbell
    private let wakeReader: @Sendable () -> Void
    private let close: @Sendable (Int32) -> Void

    /// The writer calls `wakeReader`. Either side calls `close` with the descriptor of the file, so it must
    /// not wait until a large file is freed.
    package init(
        wakeReader: @escaping @Sendable () -> Void, close: @escaping @Sendable (Int32) -> Void
    ) throws(NetError) {
        room = try Doorbell()
        self.wakeReader = wakeReader
        self.close = close
    }

    deinit { if let file = state.withLock({ $0.file }) { close(file.descriptor) } }

    /// Tells the writer that nobody reads any more. Any thread.
    package func cancel() {
        state.withLock { $0.isCancelled = true }
        room.ring()
    }

    // The writer's side.

    package var isCancelled: Bool { state.withLock { $0.isCancelled } }

    /// Appends a blob; false if there is no room for it.
    package func offer(_ blob: [UInt8]) -> Bool {
        change { state in
            invariant(state.file == nil, "A blob would overtake the bytes that wait in the file.")
            guard state.blobs.count < Self.blobsMax else { return false }
            state.blobs.append(blob)
            return true
        }
    }

    /// Sleeps after a refused blob until there may be room, or until the copy is cancelled.
    package func waitForRoom(timeout: Duration) { room.wait(timeout: timeout) }

    /// Takes over an empty file, in which all further bytes will be.
    package func goOn(inFile descriptor: Int32) { change { $0.file = (descriptor, 0..<0) } }

    /// Closes the file if the reader has asked for more than it has. Further blobs wait in memory again.
    package func leaveFile() -> Bool {
        let descriptor = state.withLock { state in
            state.isReaderWaiting && state.file?.unread.isEmpty == true ? state.file.take()?.descriptor : nil
        }
        descriptor.map(close)
        return descriptor != nil
    }

    /// Says how many bytes the file has. They end with a whole blob.
    package func fileGrew(to size: Int) {
        change { state in
            if let file = state.file { state.file = (file.descriptor, file.unread.lowerBound..<size) }
        }
    }

    /// Nothing more is written. `failure` is the text for the client if the copy is not whole.
    package func end(failure: String? = nil) { change { ($0.isEnded, $0.failure) = (true, failure) } }

    private func change<Result: Sendable>(_ body: (inout State) -> Result) -> Result {
        let (result, mustWake) = state.withLock { (body(&$0), $0.endsWait()) }
        if mustWake { wakeReader() }
        return result
    }

    // The reader's side.

    /// The next blob, which was written with `count` bytes.
    func next(count: Int) -> Next {
        var place: (descriptor: Int32, offset: Int)?
        let (next, hasRoom): (Next, Bool) = state.withLock { state in
            if let failure = state.failure { return (.failed(failure), false) }
            if !state.blobs.isEmpty {
                let blob = state.blobs.removeFirst()
                return (.blob(blob), state.blobs.count == Self.blobsMax - Self.blobsPerWakeUp)
            }
            if let file = state.file, !file.unread.isEmpty {
                place = (file.descriptor, file.unread.lowerBound)
                state.file = (file.descriptor, file.unread.dropFirst(count))
            } else {
                invariant(!state.isEnded, "A copy of the database is shorter than its writer has said.")
                state.isReaderWaiting = true
            }
            return (.notYet, false)
        }
        if hasRoom { room.ring() }
        return place.map { Self.read(count, from: $0.descriptor, at: $0.offset) } ?? next
    }

    private static func read(_ count: Int, from descriptor: Int32, at offset: Int) -> Next {
        // The pointer stays inside the buffer, because `initialized < count`, its capacity.
        let bytes = unsafe [UInt8](unsafeUninitializedCapacity: count) { buffer, initialized in
            while initialized < count {
                let result = unsafe pread(
                    descriptor, buffer.baseAddress.map { unsafe $0 + initialized }, count - initialized,
                    off_t(offset + initialized))
                if result < 0, errno == EINTR { continue }
                guard result > 0 else { return }
                initialized += result
            }
        }
        // What was sent is not read again, and must not push the database out of the page cache.
        if offset > 0, offset % (4 << 20) < count {
            _ = posix_fadvise(descriptor, 0, offset, POSIX_FADV_DONTNEED)
        }
        return bytes.count == count ? .blob(bytes) : .failed("reading the snapshot failed")
    }
}
