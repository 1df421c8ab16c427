import Glibc
import TestSupport
import Testing

@testable import Journal

@Suite struct SystemDiskTests {
    private let directory = Scratch()
    private let disk = SystemDisk()
    private let content = [UInt8](repeating: 7, count: 3 << 20)

    /// Goes by the path, because another test may get the same descriptor.
    private func isOpen(_ file: OpenFile) -> Bool {
        var path = [CChar](repeating: 0, count: 4096)
        _ = unsafe readlink("/proc/self/fd/\(file.descriptor)", &path, path.count)
        return path.starts(with: file.path.utf8CString.dropLast())
    }

    /// Removes a file as a purge does, and waits until it is closed.
    private func purge(_ file: OpenFile) throws {
        try disk.remove(file.path)
        #expect(isOpen(file))
        disk.close(file)
        let deadline = ContinuousClock.now + .seconds(60)
        while isOpen(file), ContinuousClock.now < deadline { sched_yield() }
        #expect(!isOpen(file))
    }

    @Test func `a large removed file is shortened before it is closed`() throws {
        let file = try disk.open(directory.file("segment", content), .readWrite)
        // A duplicate does not count as another user.
        let witness = OpenFile(descriptor: dup(file.descriptor), path: file.path)
        defer { disk.close(witness) }
        try purge(file)
        #expect(try disk.size(witness) == 1 << 20)
    }

    @Test func `a removed file stays whole for a program that is copying it`() throws {
        let path = directory.file("segment", content)
        let reader = try disk.open(path, .read)
        defer { disk.close(reader) }
        try purge(disk.open(path, .readWrite))
        #expect(try disk.size(reader) == content.count)
    }

    @Test func `a removed file stays whole under its other name`() throws {
        let (path, other) = (directory.file("segment", content), directory.path + "/backup")
        let result = unsafe link(path, other)
        try #require(result == 0)
        try purge(disk.open(path, .readWrite))
        #expect(readFile(other).count == content.count)
    }
}
