import CPlatform
import Invariants

/// Owns a file descriptor, and closes it when the value ends.
///
/// Closing a socket reports no errors, so this can happen without a call. Files can report errors, and are
/// owned by types of the module Journal.
package struct Descriptor: ~Copyable, Sendable {
    package let number: Int32

    /// Takes over an open descriptor.
    package init(owning number: Int32) {
        invariant(number >= 0, "The number \(number) is no file descriptor: an error was taken for one.")
        self.number = number
    }

    deinit { platform_close(number) }

    /// Reads the available bytes of a socket. Returns nil if there are none (EAGAIN), and 0 at the end of the
    /// stream.
    func read(into buffer: UnsafeMutableRawBufferPointer) throws(NetError) -> Int? {
        let count = unsafe platform_read(number, buffer.baseAddress, buffer.count)
        return try outcome("read", count)
    }

    /// Writes as many bytes as the kernel accepts. Returns nil if it accepts none now (EAGAIN).
    func write(_ bytes: UnsafeRawBufferPointer) throws(NetError) -> Int? {
        let count = unsafe platform_write(number, bytes.baseAddress, bytes.count)
        return try outcome("write", count)
    }

    /// The written bytes of a socket that its peer has not acknowledged.
    var unacknowledgedBytes: Int { Int(max(0, platform_unacknowledged_bytes(number))) }

    private func outcome(_ call: String, _ count: Int64) throws(NetError) -> Int? {
        if count >= 0 { return Int(count) }
        let errno = Int32(truncatingIfNeeded: -count)
        if errno == PlatformError.wouldBlock { return nil }
        throw .system(call: call, errno: errno)
    }
}
