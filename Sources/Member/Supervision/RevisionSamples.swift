import Journal
import Recovery

/// Which revisions a member had how long ago, for periodic compaction. They are kept in `member/revisions`:
///
///     <CRC-32C of the following lines, in hexadecimal>
///     <age in milliseconds> <revision>      one line for each sample, the oldest first
///
/// The time for which a member is down does not count, and no wall clock is asked. So a file that is out of
/// date, damaged or missing can only make history stay longer.
package struct RevisionSamples: Equatable, Sendable {
    struct Sample: Equatable {
        let age: Duration
        let revision: Int64
    }

    var all: [Sample] = []

    private static let sizeMax = 1 << 16

    package init() {}

    /// Has no samples unless the file is whole.
    package init(in directory: DataDirectory, on disk: any Disk) {
        let bytes = (try? disk.beginning(of: Self.path(directory), size: Self.sizeMax)) ?? []
        all = String(decoding: bytes, as: UTF8.self).split(separator: "\n").dropFirst().compactMap { line in
            let numbers = line.split(separator: " ").compactMap { Int64($0) }
            return numbers.count == 2 ? Sample(age: .milliseconds(numbers[0]), revision: numbers[1]) : nil
        }
        if encoded != bytes { all = [] }
    }

    package func save(in directory: DataDirectory, on disk: any Disk) throws(DiskError) {
        try disk.replace(Self.path(directory), by: encoded)
    }

    private static func path(_ directory: DataDirectory) -> String { directory.member + "/revisions" }

    private var encoded: [UInt8] {
        let lines = all.flatMap { "\($0.age.attoseconds / 1_000_000_000_000_000) \($0.revision)\n".utf8 }
        // The span does not outlive the bytes.
        return Array("\(String(unsafe crc32c(0, lines.span.bytes), radix: 16))\n".utf8) + lines
    }
}
