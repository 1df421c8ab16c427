import FileOwner
import Glibc

/// An output that cannot be opened.
package struct LogOutputError: Error, Sendable, Equatable, CustomStringConvertible {
    package var name: String
    /// An errno.
    package var number: Int32

    package var description: String { "open \(name): " + (unsafe String(cString: strerror(number))) }
}

/// A destination of log lines. It is never closed, because it exists as long as the process.
enum LogOutput: Sendable {
    case descriptor(Int32)
    /// The socket of systemd's journal.
    case journal(Int32)
    case rotating(RotatingFile)

    /// `default` and `stderr`, `stdout`, `systemd/journal`, or the path of a file. Lines are appended to the
    /// file (mode 0644), which is rotated if there is a `rotation`.
    init(_ name: String, _ rotation: LogRotation?) throws(LogOutputError) {
        switch name {
        case "default", "stderr": self = .descriptor(STDERR_FILENO)
        case "stdout": self = .descriptor(STDOUT_FILENO)
        case "systemd/journal":
            guard let socket = UnixDatagram.connect(to: "/run/systemd/journal/socket") else {
                throw LogOutputError(name: name, number: errno)
            }
            self = .journal(socket)
        default:
            if let rotation {
                self = .rotating(try RotatingFile(name, rotation))
                return
            }
            let file = unsafe open(name, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0o644)
            guard file >= 0 else { throw LogOutputError(name: name, number: errno) }
            leaveToOwner(name)
            self = .descriptor(file)
        }
    }

    /// Writes a line by one write(2), and by more only if the kernel has taken a part of it. Returns false if
    /// the line was not written completely.
    func write(_ line: String, priority: Int) -> Bool {
        var rest = Array(line.utf8)[...]
        let descriptor: Int32
        switch self {
        case .descriptor(let file): descriptor = file
        case .rotating(let file): descriptor = file.descriptor(forBytes: rest.count)
        case .journal(let socket):
            return JournalEntry(line, priority: priority).send(to: socket) == 0
        }
        while !rest.isEmpty {
            let count = unsafe rest.withUnsafeBytes { buffer in
                unsafe Glibc.write(descriptor, buffer.baseAddress, buffer.count)
            }
            if count > 0 {
                rest = rest.dropFirst(count)
            } else if count == 0 || errno != EINTR {
                return false
            }
        }
        return true
    }
}
