import Glibc
import Synchronization

/// Lets a tool keep the index of keys in mapped files, which the kernel writes out when memory is short. A
/// member never does, because its reads would wait for the disk.
package enum ScratchMemory {
    private static let folder = Mutex<String?>(nil)

    /// All indexes of the process grow into nameless files of this folder while `body` runs.
    package static func using<Value>(_ path: String, _ body: () throws -> Value) rethrows -> Value {
        folder.withLock { $0 = path }
        defer { folder.withLock { $0 = nil } }
        return try body()
    }

    /// Returns memory that has to be freed by `munmap`; nil without a folder, or without space in it.
    static func map(_ size: Int) -> UnsafeMutableRawPointer? {
        guard let folder = folder.withLock({ $0 }) else { return nil }
        var path = Array("\(folder)/index-XXXXXX".utf8CString)
        let file = unsafe mkstemp(&path)
        guard file >= 0 else { return nil }
        defer { close(file) }
        // Without its blocks, a full disk would end the process by SIGBUS.
        guard unsafe unlink(path) == 0, posix_fallocate(file, 0, size) == 0 else { return nil }
        let map = unsafe mmap(nil, size, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0)
        return unsafe map == MAP_FAILED ? nil : map
    }
}
