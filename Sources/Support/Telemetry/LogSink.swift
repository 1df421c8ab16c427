import Glibc
import Invariants
import Logging
import Synchronization

/// Takes complete lines from any thread and writes them on a thread of its own, by one write(2) for each
/// output. So a full disk or a stopped reader of a pipe never delays the server.
///
/// Lines are dropped while `pendingBytesMax` bytes wait, and so are those that an output refuses, such as a
/// full disk. The next line that is written is preceded by their number.
package final class LogSink: Sendable {
    private enum Item {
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
    private let outputs: [LogOutput]
    private let queue = Mutex(Queue())
    /// Receives one byte each time the queue becomes non-empty. It never contains more than two.
    private let doorbell: Pipe
    /// The number of lines dropped since the start.
    package let dropped = Counter()
    /// Makes the line that reports the number of dropped lines.
    private let notice: @Sendable (Int) -> String

    private struct Pipe {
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

    /// Opens the outputs and starts the writing thread, which lives as long as the process.
    ///
    /// - Parameters:
    ///   - rotation: for those that are files.
    ///   - notice: makes the line that tells how many lines were dropped.
    package init(
        _ names: [String], rotation: LogRotation? = nil, pendingBytesMax: Int = 4 << 20,
        notice: @escaping @Sendable (Int) -> String = LogSink.notice
    ) throws(LogOutputError) {
        self.notice = notice
        self.pendingBytesMax = pendingBytesMax
        var outputs: [LogOutput] = []
        for name in names { outputs.append(try LogOutput(name, rotation)) }
        self.outputs = outputs
        guard let doorbell = Pipe() else { throw LogOutputError(name: "pipe", number: errno) }
        self.doorbell = doorbell
        let failure = DetachedThread.run { [self] in run() }
        if failure != 0 { throw LogOutputError(name: "thread", number: failure) }
    }

    /// Queues one line that ends with a line feed.
    package func write(_ line: String, _ level: Logger.Level) {
        enqueue(.line(line, priority: LogLevel.priority(level)), count: 1, size: line.utf8.count)
    }

    /// Queues `count` lines, which the writing thread makes from their numbers (from 0). `size` is the bytes
    /// that `make` holds until then.
    package func write(count: Int, size: Int, _ make: @escaping @Sendable (Int) -> String) {
        enqueue(.lines(count: count, make: make), count: count, size: size)
    }

    /// An item is never dropped for its own size, so the last one may exceed the limit.
    private func enqueue(_ item: Item, count: Int, size: Int) {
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

    /// Waits until everything that was queued before is written, but not longer than this time. Called before
    /// the process ends.
    package func flush(timeoutMilliseconds: Int32 = 1000) {
        guard let done = Pipe() else { return }
        defer { close(done.reading) }
        let mustRing = queue.withLock { queue in
            queue.items.append(.barrier(done.writing))
            return queue.items.count == 1
        }
        if mustRing { ring() }
        var wait = pollfd(fd: done.reading, events: Int16(POLLIN), revents: 0)
        _ = unsafe poll(&wait, 1, timeoutMilliseconds)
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
            }
            while true {
                let (items, dropped) = queue.withLock { queue in
                    defer { queue = Queue() }
                    return (queue.items, queue.dropped)
                }
                if items.isEmpty { break }
                untold += dropped
                for item in items { untold += perform(item) }
                if untold > 0, tell(untold) { untold = 0 }
            }
        }
    }

    /// Returns the number of lines that were lost.
    private func perform(_ item: Item) -> Int {
        switch item {
        case .line(let line, let priority):
            return write(line, priority) ? 0 : drop(line)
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

    private func tell(_ dropped: Int) -> Bool { write(notice(dropped), LogLevel.priority(.warning)) }

    /// Writes a line to all outputs. Returns false if one of them has refused it.
    private func write(_ line: String, _ priority: Int) -> Bool {
        outputs.reduce(true) { isWritten, output in output.write(line, priority: priority) && isWritten }
    }

    /// The text of the line that reports dropped lines.
    package static func notice(_ dropped: Int) -> String {
        let line = LogLine(
            level: .warning, time: .now(), caller: "Telemetry/LogSink.swift:\(#line)",
            message: "log lines were dropped because the output is too slow or refused them",
            fields: ["dropped-lines": .stringConvertible(dropped)])
        return LogFormat.json.line(line)
    }
}
