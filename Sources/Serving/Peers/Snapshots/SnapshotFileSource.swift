import Glibc
import Journal
import Net
import Transfer

/// Reads a `.snap` file that is being sent, no faster than the settings allow.
struct SnapshotFileSource: Sendable {
    let path: String
    /// Set if the receiver takes the file in etcd's form.
    let forEtcd: SnapshotForEtcd?
    let bytesPerSecond: Int

    private static let pieceBytes = 128 << 10

    /// What is sent.
    enum Content: Sendable {
        /// So many bytes, of the file as it is or of etcd's form.
        case bytes(Int)
        /// A snapshot with parts as a file of version 1, whose size is not known before.
        case joined
    }

    /// Nil when the file cannot be read.
    var content: Content? {
        if let forEtcd { return .bytes(Int(forEtcd.size)) }
        let disk = SystemDisk()
        if (try? disk.hasParts(at: path)) == true { return .joined }
        guard let file = try? disk.open(path, .read) else { return nil }
        defer { disk.close(file) }
        return try? .bytes(Int(disk.size(file)))
    }

    /// Reads all of `content` into `pipe`, and returns the reason if it fails. It blocks, and needs a
    /// thread of its own.
    func read(_ content: Content, into pipe: BytePipe) -> String? {
        let start = MonotonicTime.now()
        var offset = 0
        func pass(_ piece: [UInt8]) throws(DiskError) {
            offset += piece.count
            let isTaken = pipe.writeFromThread(piece)
            // The earliest time at which so many bytes may have been read.
            let due = Duration.seconds(Double(offset) / Double(bytesPerSecond))
            let early = due - (MonotonicTime.now() - start)
            guard isTaken, early <= .milliseconds(1) || pipe.pauseThread(early) else {
                throw DiskError(.read, path: path, errno: ECANCELED)
            }
        }
        do {
            if let forEtcd {
                try forEtcd.send(to: pass)
                return nil
            }
            let disk = SystemDisk()
            guard case .bytes(let size) = content else {
                try SnapshotContents(path: path, disk: disk).join(pieceSize: Self.pieceBytes, to: pass)
                return nil
            }
            let file = try disk.open(path, .read)
            defer { disk.close(file) }
            while offset < size {
                var piece: [UInt8] = []
                let count = min(Self.pieceBytes, size - offset)
                try disk.read(file, at: UInt64(offset), count: count, into: &piece)
                if piece.isEmpty { return "\(path) was cut at offset \(offset) while it was sent" }
                try pass(piece)
            }
            return nil
        } catch {
            return "\(error)"
        }
    }
}
