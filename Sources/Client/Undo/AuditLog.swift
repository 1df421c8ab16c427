import Archive
import Journal
import Wire

/// Reads the writes to keys from the file of a member's `--audit-log`, and from those rotated before it.
struct AuditLog: Sendable {
    typealias Write = (revision: Int64, time: Timestamp)

    /// Calls end out of order by no more than this. After a longer time a lower revision means a restore.
    private static let disorderMax: Duration = .seconds(2)
    private static let portionSize = 1 << 20

    let path: String

    /// Folds the writes since the last restore that took the revision back. Earlier ones are of another
    /// history.
    func reduce<Sum>(into initial: Sum, _ add: (inout Sum, Write) -> Void) throws(DiskError) -> Sum {
        var (sum, highest) = (initial, nil as Write?)
        for file in rotatedFiles + [path] {
            try forEachLine(of: file) { line in
                guard let json = JSONValue(parsing: line), json["key"] != nil,
                    let revision = json["revision"]?.integer,
                    let time = json["time"]?.text.flatMap(Timestamp.init)
                else { return }
                if let known = highest, revision < known.revision, time - known.time > Self.disorderMax {
                    (sum, highest) = (initial, nil)
                }
                if revision > highest?.revision ?? 0 { highest = (revision, time) }
                add(&sum, (revision, time))
            }
        }
        return sum
    }

    /// `audit.log` is rotated to `audit-2026-11-22T09-05-54.312.log`. The oldest comes first.
    private var rotatedFiles: [String] {
        let start = path.lastIndex(of: "/").map(path.index(after:)) ?? path.startIndex
        let dot = path[start...].lastIndex(of: ".") ?? path.endIndex
        func shape(_ stamp: Substring) -> String { String(stamp.map { $0.isNumber ? "0" : $0 }) }
        let names = (try? SystemDisk().list(path[..<start] + ".")) ?? []
        return names.map { path[..<start] + $0 }.sorted().filter {
            $0.hasPrefix(path[..<dot]) && $0.hasSuffix(path[dot...])
                && shape($0.trimmingPrefix(path[..<dot]).dropLast(path[dot...].count))
                    == "-0000-00-00T00-00-00.000"
        }
    }

    private func forEachLine(of path: String, _ body: ([UInt8]) -> Void) throws(DiskError) {
        let disk = SystemDisk()
        let file = try disk.open(path, .read)
        defer { disk.close(file) }
        let size = try disk.size(file)
        var offset: UInt64 = 0
        while offset < size {
            var portion: [UInt8] = []
            try disk.read(file, at: offset, count: Self.portionSize, into: &portion)
            // The next portion begins with the line that this one cuts.
            let end = portion.lastIndex(of: 0x0a).map { $0 + 1 } ?? Self.portionSize
            for line in portion.prefix(end).split(separator: 0x0a) { body(Array(line)) }
            offset += UInt64(end)
        }
    }
}
