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

    /// Removes files as a purge does, and waits until they are closed.
    private func purge(_ files: [OpenFile]) throws {
        for file in files { try disk.remove(file.path) }
        #expect(files.allSatisfy(isOpen))
        for file in files { disk.close(file) }
        let deadline = ContinuousClock.now + .seconds(60)
        while files.contains(where: isOpen), ContinuousClock.now < deadline { sched_yield() }
        #expect(!files.contains(where: isOpen))
    }

    /// One snapshot of ten million keys makes some twenty segments superfluous.
    @Test(arguments: [1, 24]) func `large removed files are shortened before they are closed`(count: Int)
        throws
    {
        let files = try (0..<count).map {
            try disk.open(directory.file("segment-\($0)", content), .readWrite)
        }
        // A duplicate does not count as another user.
        let witnesses = files.map { OpenFile(descriptor: dup($0.descriptor), path: $0.path) }
        defer { for witness in witnesses { disk.close(witness) } }
        try purge(files)
        for witness in witnesses { #expect(try disk.size(witness) == 1 << 20) }
    }

    @Test func `a removed file stays whole for a program that is copying it`() throws {
        let path = directory.file("segment", content)
        let reader = try disk.open(path, .read)
        defer { disk.close(reader) }
        try purge([disk.open(path, .readWrite)])
        #expect(try disk.size(reader) == content.count)
    }

    @Test func `a removed file stays whole under its other name`() throws {
        let (path, other) = (directory.file("segment", content), directory.path + "/backup")
        let result = unsafe link(path, other)
        try #require(result == 0)
        try purge([disk.open(path, .readWrite)])
        #expect(readFile(other).count == content.count)
    }
}
