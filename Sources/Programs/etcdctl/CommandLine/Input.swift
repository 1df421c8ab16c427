import Glibc
import Net

/// Standard input, as bytes.
enum Input {
    /// Everything that is left of it, for an argument that is missing; nil: nothing.
    static func rest() -> [UInt8]? {
        var bytes: [UInt8] = []
        var buffer = [UInt8](repeating: 0, count: 65_536)
        while true {
            // The buffer takes as much as it says.
            let count = unsafe read(0, &buffer, buffer.count)
            if count == 0 { break }
            if count > 0 { bytes += buffer[..<count] } else if errno != EINTR { break }
        }
        return bytes.isEmpty ? nil : bytes
    }

    /// The next line without its line feed; nil at the end. A last line that has none counts only with
    /// `orRest`, as for Go's ReadString.
    static func line(orRest: Bool = false) -> [UInt8]? {
        guard let file = unsafe stream.file else { return nil }
        var (buffer, capacity) = unsafe (UnsafeMutablePointer<CChar>?.none, 0)
        defer { unsafe free(buffer) }
        // getline allocates the buffer, and fills so many bytes of it.
        let count = unsafe getline(&buffer, &capacity, file)
        var line = unsafe [UInt8](UnsafeRawBufferPointer(start: buffer, count: max(count, 0)))
        guard line.last == UInt8(ascii: "\n") else { return orRest && !line.isEmpty ? line : nil }
        line.removeLast()
        return line
    }

    /// It reads ahead, so no command calls `rest` after `line`.
    @safe private struct Stream: @unchecked Sendable {
        // Sendable: each call of the C library locks the file.
        let file = unsafe fdopen(0, "r")
    }

    private static let stream = Stream()

    /// Its lines until it ends, read by a thread of their own: a task that waits would keep others from
    /// running.
    static func lines() -> AsyncStream<[UInt8]> {
        AsyncStream { continuation in
            do throws(NetError) {
                _ = try Thread(name: "input") {
                    while let line = line() { continuation.yield(line) }
                    continuation.finish()
                }
            } catch {
                continuation.finish()
            }
        }
    }
}
