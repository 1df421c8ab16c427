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
        var line: [UInt8] = []
        var byte: UInt8 = 0
        while true {
            // One byte into one byte: what follows belongs to whoever reads next, maybe another program.
            switch unsafe read(0, &byte, 1) {
            case 1 where byte == UInt8(ascii: "\n"): return line
            case 1: line.append(byte)
            case 0: return orRest && !line.isEmpty ? line : nil
            default: if errno != EINTR { return nil }
            }
        }
    }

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
