import CPlatform
import Glibc

/// One log line as an entry of systemd's journal. Source: systemd.io/JOURNAL_NATIVE_PROTOCOL.
struct JournalEntry {
    let bytes: [UInt8]

    /// `line` without its line feed at the end; those inside it are kept.
    init(_ line: String, priority: Int) {
        let message = Array((line.hasSuffix("\n") ? line.dropLast() : line[...]).utf8)
        var bytes = Array("PRIORITY=\(priority)\nSYSLOG_IDENTIFIER=etcd\nMESSAGE".utf8)
        if message.contains(UInt8(ascii: "\n")) {
            // A value that contains a line feed is written as its length, little-endian, and its bytes. It
            // has no equals sign.
            bytes.append(UInt8(ascii: "\n"))
            for shift in stride(from: 0, to: 64, by: 8) {
                bytes.append(UInt8(truncatingIfNeeded: message.count >> shift))
            }
        } else {
            bytes.append(UInt8(ascii: "="))
        }
        self.bytes = bytes + message + [UInt8(ascii: "\n")]
    }

    /// Sends the entry as one datagram, or in a file if it is too large for that. Returns 0 or an errno.
    func send(to socket: Int32) -> Int32 {
        // The buffer does not leave the closure.
        unsafe bytes.withUnsafeBytes { buffer in
            while true {
                if unsafe Glibc.send(socket, buffer.baseAddress, buffer.count, Int32(MSG_NOSIGNAL)) >= 0 {
                    return 0
                }
                switch errno {
                case EINTR: continue
                case EMSGSIZE, ENOBUFS:
                    return unsafe platform_send_as_file(socket, buffer.baseAddress, buffer.count)
                case let number: return number
                }
            }
        }
    }
}
