import Glibc
import TestSupport
import Testing

@testable import Journal

@Suite struct SystemDiskTests {
    private let directory = Scratch()
    private let disk = SystemDisk()

    /// Goes by the path, because another test may get the same descriptor.
    private func isOpen(_ file: OpenFile) -> Bool {
        var path = [CChar](repeating: 0, count: 4096)
        _ = unsafe readlink("/proc/self/fd/\(file.descriptor)", &path, path.count)
        return path.starts(with: file.path.utf8CString.dropLast())
    }

    @Test(arguments: [0, 64 << 20])
    func `a removed file gives its space back when it is closed`(size: UInt64) throws {
        let file = try disk.open(directory.path + "/segment", .create(permissions: 0o600))
        try disk.truncate(file, size: size)
        try disk.remove(file.path)
        #expect(isOpen(file))
        disk.close(file)
        for _ in 0..<30_000 where isOpen(file) { usleep(1000) }
        #expect(!isOpen(file))
    }
}
