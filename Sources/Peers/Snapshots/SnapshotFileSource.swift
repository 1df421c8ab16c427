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

    /// The number of bytes to send; nil when the file cannot be read.
    var size: Int? {
        if let forEtcd { return Int(forEtcd.size) }
        let disk = SystemDisk()
        guard let file = try? disk.open(path, .read) else { return nil }
        defer { disk.close(file) }
        return try? Int(disk.size(file))
    }

    /// Reads all of the `size` bytes into `pipe`, and returns the reason if it fails. It blocks, and needs a
    /// thread of its own.
    func read(_ size: Int, into pipe: BytePipe) -> String? {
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
