import Journal
import Net

/// Reads a `.snap` file that is being sent, no faster than the settings allow.
struct SnapshotFileSource: Sendable {
    private let path: String
    private let disk: any Disk

    init(path: String, disk: any Disk = SystemDisk()) {
        self.path = path
        self.disk = disk
    }

    /// Bytes of the file; nil when it cannot be read.
    var size: Int? {
        do throws(DiskError) {
            let file = try disk.open(path, .read)
            defer { disk.close(file) }
            return Int(try disk.size(file))
        } catch {
            return nil
        }
    }

    /// Reads the whole file, which had `size` bytes, into `pipe`, and returns the reason if it fails. It
    /// blocks, and needs a thread of its own.
    func read(_ size: Int, into pipe: BytePipe, pieceBytes: Int, bytesPerSecond: Int) -> String? {
        do throws(DiskError) {
            let file = try disk.open(path, .read)
            defer { disk.close(file) }
            let start = MonotonicTime.now()
            var offset = 0
            while offset < size {
                var piece: [UInt8] = []
                try disk.read(file, at: UInt64(offset), count: min(pieceBytes, size - offset), into: &piece)
                if piece.isEmpty { return "\(path) was cut at offset \(offset) while it was sent" }
                offset += piece.count
                guard pipe.writeFromThread(piece) else { return nil }
                // The earliest time at which so many bytes may have been read.
                let due = Duration.seconds(Double(offset) / Double(bytesPerSecond))
                let early = due - (MonotonicTime.now() - start)
                if early > .milliseconds(1), !pipe.pauseThread(early) { return nil }
            }
            return nil
        } catch {
            return "\(error)"
        }
    }
}
