import Glibc
import Journal
import Raft

/// A small file beside the log that tells what the log should have. It is one line of hexadecimal numbers:
///
///     <CRC-32C of the rest> <member> <cluster>[ <term> <vote> <last term> <last index>]
///
/// Member 0 stands for no identity. A file that is damaged itself has neither an identity nor promises.
package struct PromiseFile {
    package enum Name: String {
        /// While it exists, the log may lack something that the member has promised, and every start has
        /// `Amnesia`. It has an identity as long as the damaged log is still to be replaced.
        case healing
        /// Written when the log is closed, and removed before it is written again. It proves a cut that would
        /// look like the trace of a crash, and keeps the promises when the log is lost.
        case stopped
    }

    package struct Content {
        package var identity: LogMetadata?
        var promises: Promises?

        var amnesia: Amnesia { promises.map { .entries(through: $0.last) } ?? .everything }
    }

    let path: String
    private let disk: any Disk

    package init(_ name: Name, in directory: DataDirectory, on disk: any Disk) {
        path = directory.member + "/" + name.rawValue
        self.disk = disk
    }

    /// Makes the next start replace the log. The member must not promise anything more until then.
    package static func markLog(
        in directory: DataDirectory, of identity: LogMetadata, promises: Promises?, on disk: any Disk
    ) throws(BootError) {
        try journal { () throws(JournalError) in try DurableLog.removeBroken(of: directory.wal, disk: disk) }
        try PromiseFile(.healing, in: directory, on: disk).write(identity, promises)
    }

    /// Nil if there is no file.
    package func read() throws(BootError) -> Content? {
        var bytes: [UInt8] = []
        do throws(DiskError) {
            let file = try disk.open(path, .read)
            defer { disk.close(file) }
            try disk.read(file, at: 0, count: 200, into: &bytes)
        } catch {
            guard error.errno == ENOENT else { throw .disk(error) }
            return nil
        }
        let words = String(decoding: bytes, as: UTF8.self).split(whereSeparator: \.isWhitespace)
        let numbers = words.dropFirst().compactMap { UInt64($0, radix: 16) }
        var content = Content()
        guard numbers.count >= 2, bytes == Self.line(of: numbers) else { return content }
        if numbers[0] != 0 {
            content.identity = LogMetadata(memberID: MemberID(numbers[0]), clusterID: numbers[1])
        }
        guard numbers.count == 6 else { return content }
        content.promises = Promises(
            term: Term(numbers[2]), vote: numbers[3] == 0 ? nil : MemberID(numbers[3]),
            last: EntryID(term: Term(numbers[4]), index: LogIndex(numbers[5])))
        return content
    }

    package func write(_ identity: LogMetadata?, _ promises: Promises?) throws(BootError) {
        var numbers = [identity?.memberID.rawValue ?? 0, identity?.clusterID ?? 0]
        if let promises {
            numbers += [promises.term.rawValue, promises.vote?.rawValue ?? 0]
            numbers += [promises.last.term.rawValue, promises.last.index.rawValue]
        }
        do throws(DiskError) { try disk.replace(path, by: Self.line(of: numbers)) } catch {
            throw .disk(error)
        }
    }

    /// Returns when the file is gone durably, also if an earlier process has removed it.
    package func remove() throws(BootError) {
        do throws(DiskError) {
            do throws(DiskError) { try disk.remove(path) } catch {
                guard error.errno == ENOENT else { throw error }
            }
            try disk.syncDirectory(parent(of: path))
        } catch {
            throw .disk(error)
        }
    }

    private static func line(of numbers: [UInt64]) -> [UInt8] {
        let rest = Array((numbers.map { " " + String($0, radix: 16) }.joined() + "\n").utf8)
        // The span does not outlive the bytes.
        let checksum = unsafe crc32c(0, rest.span.bytes)
        return Array(String(checksum, radix: 16).utf8) + rest
    }
}
