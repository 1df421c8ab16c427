import Archive
import EtcdAPI
import FoundationEssentials
import Journal
import Wire

/// Reads the writes to keys from the file of a member's `--audit-log`, and from those rotated before it.
struct AuditLog: Sendable {
    typealias Write = (revision: Int64, time: Timestamp, line: JSONValue)

    /// Calls end out of order by no more than this. After a longer time a lower revision means a restore.
    private static let disorderMax: Duration = .seconds(2)
    /// The log has only so many bytes of a key.
    private static let fieldBytesMax = 1024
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
                if revision > highest?.revision ?? 0 { highest = (revision, time, json) }
                add(&sum, (revision, time, json))
            }
        }
        return sum
    }

    /// Returns for each change who has asked for it, if one of the logs tells. A call that changes nothing is
    /// logged with the revision of the one before, so the key has to match too. Where two clients delete the
    /// same key at nearly the same time, both are named.
    static func authors(of changes: [Event], in logs: [AuditLog]) throws(DiskError) -> [String?] {
        /// Without a key it is the deletion of a range.
        struct Subject: Hashable {
            let revision: Int64
            let key: String?
        }
        typealias Claims = [Subject: [(time: Timestamp, author: String)]]
        let subjects = changes.map { change in
            let key = String(goQuoted(change.kv.key.prefix(fieldBytesMax)).dropFirst().dropLast())
            return ([key] + (change.type == .delete ? [nil] : [])).map {
                Subject(revision: change.kv.modRevision, key: $0)
            }
        }
        let wanted = Set(subjects.joined())
        var claims = Claims()
        for log in logs {
            let found = try log.reduce(into: Claims()) { found, write in
                let key = write.line["range_end"] == nil ? write.line["key"]?.text : nil
                let subject = Subject(revision: write.revision, key: key)
                guard wanted.contains(subject), found[subject, default: []].count < 2 else { return }
                found[subject, default: []].append((write.time, author(in: write.line)))
            }
            claims.merge(found, uniquingKeysWith: +)
        }
        return subjects.map { own in
            let sorted = own.flatMap { claims[$0] ?? [] }.sorted { $0.time < $1.time }
            guard let first = sorted.first else { return nil }
            let rival = sorted.first { $0.author != first.author && $0.time - first.time <= disorderMax }
            return first.author + (rival.map { " or " + $0.author } ?? "")
        }
    }

    private static func author(in line: JSONValue) -> String {
        guard let address = line["address"]?.text else { return "the expiry of its lease" }
        let names = ["user", "certificate"].compactMap { kind in
            line[kind]?.text.flatMap { $0.isEmpty ? nil : "\(kind) \"\($0)\"" }
        }
        return ((names.isEmpty ? "" : names.joined(separator: " with ") + " at ") + address).oneLine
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
