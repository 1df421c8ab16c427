import Glibc
import Logging

/// Takes complete lines from any thread. Each output has a queue and a thread of its own, so a disk that
/// hangs or a stopped reader of a pipe delays neither the server nor the other outputs.
///
/// Lines are dropped while `pendingBytesMax` bytes wait, and so are those that an output refuses, such as a
/// full disk. The next line that is written is preceded by their number.
package final class LogSink: Sendable {
    private let writers: [LogWriter]
    /// The number of lines dropped since the start, by all outputs together.
    package let dropped = Counter()

    /// Opens the outputs and starts their threads.
    ///
    /// - Parameters:
    ///   - rotation: for those that are files.
    ///   - notice: makes the line that tells how many lines were dropped.
    package init(
        _ names: [String], rotation: LogRotation? = nil, pendingBytesMax: Int = 4 << 20,
        notice: @escaping @Sendable (Int) -> String = LogSink.notice
    ) throws(LogOutputError) {
        writers = try names.map { [dropped] name throws(LogOutputError) in
            try LogWriter(
                LogOutput(name, rotation), pendingBytesMax: pendingBytesMax, dropped: dropped, notice: notice)
        }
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

    private func enqueue(_ item: LogWriter.Item, count: Int, size: Int) {
        for writer in writers { writer.enqueue(item, count: count, size: size) }
    }

    /// Waits until everything that was queued before is written, but not longer than this time. Called before
    /// the process ends.
    package func flush(timeoutMilliseconds: Int32 = 1000) {
        guard let done = LogWriter.Pipe() else { return }
        defer { close(done.reading) }
        // The pipe ends when the last writer has closed its copy.
        for writer in writers.dropFirst() { writer.closeWhenWritten(fcntl(done.writing, F_DUPFD_CLOEXEC, 0)) }
        if let first = writers.first { first.closeWhenWritten(done.writing) } else { close(done.writing) }
        var wait = pollfd(fd: done.reading, events: Int16(POLLIN), revents: 0)
        _ = unsafe poll(&wait, 1, timeoutMilliseconds)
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
