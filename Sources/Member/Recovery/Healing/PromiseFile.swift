import Glibc
import Journal
import Raft

/// A small file beside the log that tells what the log should have. It is one line of hexadecimal numbers:
///
///     <CRC-32C of the rest> <member> <cluster>[ <term> <vote> <last term> <last index>][ <flags> <missed>]
///
/// Member 0 stands for no identity. Only `healing` has the last two numbers. A file that is damaged itself
/// has neither an identity nor promises.
package struct PromiseFile {
    package enum Name: String {
        /// While it exists, the log may lack something that the member has promised, and every start has
        /// `Amnesia`. It has an identity as long as the damaged log is still to be replaced.
        case healing
        /// Written when the log is closed, and removed before it is written again. It proves a cut that would
        /// look like the trace of a crash, and keeps the promises when the log is lost.
        case stopped
    }

    package struct Content: Equatable {
        var identity: LogMetadata?
        var promises: Promises?
        var remains = Remains()
        /// The damaged log is in `wal.broken`, so what is in its place may be removed.
        var isLogKeptAside = false
        /// Database and snapshots are to go with the log.
        var discardsState = false
        /// They have gone, so all that the member has now is from the others.
        package var hasDiscarded = false
        /// No other member will give back the entries that are lost, so the revision has to be raised.
        var hasLostEntries = false
        /// Set if no log was found at all: the index behind which the new one begins.
        var missedThrough: LogIndex?

        var amnesia: Amnesia { promises.map { .entries(through: $0.last) } ?? .everything }

        /// The bits of the flags, from the lowest on.
        fileprivate static var flags: [WritableKeyPath<Content, Bool>] {
            [\.remains.isExhaustive, \.remains.isProven, \.isLogKeptAside, \.discardsState, \.hasDiscarded]
                + [\.hasLostEntries]
        }

        /// The log of a member that is healing already does not tell all that it has lost.
        func adding(_ earlier: Content?) -> Content {
            guard let earlier else { return self }
            var sum = earlier
            (sum.identity, sum.promises) = (identity, nil)
            if let before = earlier.promises, let promises {
                sum.promises = promises
                sum.promises?.last = max(before.last, promises.last)
            }
            sum.remains.isProven = remains.isProven && earlier.remains.isProven
            return sum
        }
    }

    let path: String
    private let name: Name
    private let wal: String
    private let disk: any Disk

    package init(_ name: Name, in directory: DataDirectory, on disk: any Disk) {
        path = Self.path(of: name, in: directory)
        self.name = name
        wal = directory.wal
        self.disk = disk
    }

    static func path(of name: Name, in directory: DataDirectory) -> String {
        directory.member + "/" + name.rawValue
    }

    /// Makes the next start replace the log. The member must not promise anything more until then.
    package static func markLog(
        in directory: DataDirectory, of identity: LogMetadata, promises: Promises?, on disk: any Disk
    ) throws(BootError) {
        let file = PromiseFile(.healing, in: directory, on: disk)
        var mark = Content(identity: identity, promises: promises)
        mark.remains.isExhaustive = true
        try file.write(mark.adding(file.read()))
    }

    /// The same for a member whose state is not that of its cluster: the next start begins with nothing.
    package static func markState(
        in directory: DataDirectory, of identity: LogMetadata, promises: Promises? = nil, on disk: any Disk
    ) throws(BootError) {
        let mark = Content(identity: identity, promises: promises, discardsState: true)
        try PromiseFile(.healing, in: directory, on: disk).write(mark)
    }

    /// Nil if there is no file.
    package func read() throws(BootError) -> Content? {
        guard let bytes = try disk.beginning(of: path, size: 200) else { return nil }
        let words = String(decoding: bytes, as: UTF8.self).split(whereSeparator: \.isWhitespace)
        let numbers = words.dropFirst().compactMap { UInt64($0, radix: 16) }
        var content = Content()
        guard numbers.count >= 2, bytes == Self.line(of: numbers) else { return content }
        if numbers[0] != 0 {
            content.identity = LogMetadata(memberID: MemberID(numbers[0]), clusterID: numbers[1])
        }
        if numbers.count.isMultiple(of: 4) {
            let (flags, missed) = (numbers[numbers.count - 2], numbers[numbers.count - 1])
            for (bit, flag) in Content.flags.enumerated() { content[keyPath: flag] = flags >> bit & 1 == 1 }
            if missed > 0 { content.missedThrough = LogIndex(missed) }
        } else if name == .healing, content.identity != nil {
            // Release 1.1 removed `wal.broken` before it wrote this, and renamed the log afterwards.
            content.isLogKeptAside = (try? disk.list(DurableLog.brokenPath(of: wal, disk: disk))) != nil
        }
        guard numbers.count >= 6 else { return content }
        content.promises = Promises(
            term: Term(numbers[2]), vote: numbers[3] == 0 ? nil : MemberID(numbers[3]),
            last: EntryID(term: Term(numbers[4]), index: LogIndex(numbers[5])))
        return content
    }

    package func write(_ identity: LogMetadata?, _ promises: Promises?) throws(BootError) {
        try write(Content(identity: identity, promises: promises))
    }

    func write(_ content: Content) throws(BootError) {
        var numbers = [content.identity?.memberID.rawValue ?? 0, content.identity?.clusterID ?? 0]
        if let promises = content.promises {
            numbers += [promises.term.rawValue, promises.vote?.rawValue ?? 0]
            numbers += [promises.last.term.rawValue, promises.last.index.rawValue]
        }
        if name == .healing {
            numbers.append(Content.flags.reversed().reduce(0) { $0 << 1 | (content[keyPath: $1] ? 1 : 0) })
            numbers.append(content.missedThrough?.rawValue ?? 0)
        }
        try onDisk(disk.replace(path, by: Self.line(of: numbers)))
    }

    /// Returns when the file is gone durably, also if an earlier process has removed it.
    package func remove() throws(BootError) {
        do throws(DiskError) { try disk.remove(path) } catch {
            if error.errno != ENOENT { throw .disk(error) }
        }
        try onDisk(disk.syncDirectory(parent(of: path)))
    }

    private static func line(of numbers: [UInt64]) -> [UInt8] {
        let rest = Array((numbers.map { " " + String($0, radix: 16) }.joined() + "\n").utf8)
        // The span does not outlive the bytes.
        let checksum = unsafe crc32c(0, rest.span.bytes)
        return Array(String(checksum, radix: 16).utf8) + rest
    }
}
