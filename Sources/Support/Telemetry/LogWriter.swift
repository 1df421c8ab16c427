import Glibc
import Invariants
import Logging
import Synchronization

/// The queue and the thread of one output of a `LogSink`.
final class LogWriter: Sendable {
    enum Item {
        case line(String, priority: Int)
        case lines(count: Int, make: @Sendable (Int) -> String)
        /// Closes this end of a pipe after everything before it was written.
        case barrier(Int32)
    }

    private struct Queue {
        var items: [Item] = []
        var bytes = 0
        var dropped = 0
    }

    /// The lines of one item are written in pieces of about this size.
    private static let pieceBytes = 64 << 10

    private let pendingBytesMax: Int
    private let output: LogOutput
    private let queue = Mutex(Queue())
    /// Receives one byte each time the queue becomes non-empty. The thread reads one each time it empties
    /// the queue, so writing it never blocks.
    private let doorbell: Pipe
    private let dropped: Counter
    /// Makes the line that reports the number of dropped lines.
    private let notice: @Sendable (Int) -> String

    struct Pipe {
        var reading: Int32
        var writing: Int32

        /// nil with errno set.
        init?() {
            var ends: [Int32] = [-1, -1]
            let result = unsafe ends.withUnsafeMutableBufferPointer { buffer in
                unsafe buffer.baseAddress.map { unsafe pipe($0) } ?? -1
            }
            if result != 0 { return nil }
            for end in ends { _ = fcntl(end, F_SETFD, FD_CLOEXEC) }
            (reading, writing) = (ends[0], ends[1])
        }
    }

    /// Starts the thread, which lives as long as the process.
    init(
        _ output: LogOutput, pendingBytesMax: Int, dropped: Counter,
        notice: @escaping @Sendable (Int) -> String
    ) throws(LogOutputError) {
        (self.output, self.pendingBytesMax) = (output, pendingBytesMax)
        (self.dropped, self.notice) = (dropped, notice)
        guard let doorbell = Pipe() else { throw LogOutputError(name: "pipe", number: errno) }
        self.doorbell = doorbell
        let failure = DetachedThread.run { [self] in run() }
        if failure != 0 { throw LogOutputError(name: "thread", number: failure) }
    }

    /// An item is never dropped for its own size, so the last one may exceed the limit.
    func enqueue(_ item: Item, count: Int, size: Int) {
        let mustRing = queue.withLock { queue in
            if queue.bytes >= pendingBytesMax {
                queue.dropped += count
                dropped.add(count)
                return false
            }
            queue.bytes += size
            queue.items.append(item)
            return queue.items.count == 1
        }
        if mustRing { ring() }
    }

    /// Closes the descriptor when everything that was queued before is written.
    func closeWhenWritten(_ descriptor: Int32) {
        let mustRing = queue.withLock { queue in
            queue.items.append(.barrier(descriptor))
            return queue.items.count == 1
        }
        if mustRing { ring() }
    }

    private func ring() {
        var byte: UInt8 = 1
        _ = unsafe Glibc.write(doorbell.writing, &byte, 1)
    }

    /// Counts the lines of `text` as dropped, and returns their number.
    private func drop(_ text: String) -> Int {
        let lines = text.utf8.count { $0 == UInt8(ascii: "\n") }
        dropped.add(lines)
        return lines
    }

    /// The body of the writing thread.
    private func run() {
        var untold = 0
        while true {
            var byte: UInt8 = 0
            if unsafe Glibc.read(doorbell.reading, &byte, 1) < 0 {
                invariant(
                    errno == EINTR, "The pipe that wakes the log's thread cannot be read: errno \(errno).")
                continue
            }
            let taken = queue.withLock { exchange(&$0, with: Queue()) }
            untold += taken.dropped
            for item in taken.items { untold += perform(item) }
            if untold > 0, output.write(notice(untold), priority: LogLevel.priority(.warning)) { untold = 0 }
        }
    }

    /// Returns the number of lines that were lost.
    private func perform(_ item: Item) -> Int {
        switch item {
        case .line(let line, let priority):
            return output.write(line, priority: priority) ? 0 : drop(line)
        case .lines(let count, let make):
            var (piece, lost) = ("", 0)
            for number in 0..<count {
                piece += make(number)
                if piece.utf8.count < Self.pieceBytes, number < count - 1 { continue }
                lost += perform(.line(piece, priority: LogLevel.priority(.info)))
                piece = ""
            }
            return lost
        case .barrier(let descriptor):
            close(descriptor)
            return 0
        }
    }
}
