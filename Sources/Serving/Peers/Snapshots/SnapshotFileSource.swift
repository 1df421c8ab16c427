import Glibc
import Journal
import Net
import Pacing
import Transfer

/// A `.snap` file that is being sent. Both making and reading it wait for the disk, and need a thread.
struct SnapshotFileSource: Sendable {
    private enum Content: Sendable {
        /// The file as it is, except that it begins with these bytes.
        case file(head: [UInt8])
        /// A snapshot with parts, as a file of version 1.
        case joined
        case forEtcd(SnapshotForEtcd)
    }

    private static let pieceBytes = 128 << 10

    /// The bytes that are sent. It is an estimate unless `isSizeExact`.
    let size: Int
    let form: SnapshotForm
    private let path: String
    private let disk: any Disk
    private let content: Content

    /// For etcd this reads the whole file, for as long as `goesOn` says so.
    init(_ path: String, as form: SnapshotForm, on disk: any Disk, goesOn: () -> Bool) throws {
        (self.path, self.form, self.disk) = (path, form, disk)
        if form == .etcd {
            let snapshot = try SnapshotForEtcd(path, on: disk, goesOn: goesOn)
            (content, size) = (.forEtcd(snapshot), Int(snapshot.size))
        } else if try disk.hasParts(at: path) {
            let contents = try SnapshotContents(path: path, disk: disk)
            let copy = form == .own(takesParts: true) ? contents.copyForPeer : nil
            (content, size) =
                copy.map { (.file(head: $0.head), $0.size) } ?? (.joined, contents.summary.joinedSize)
        } else {
            let file = try disk.open(path, .read)
            defer { disk.close(file) }
            (content, size) = (.file(head: []), Int(try disk.size(file)))
        }
    }

    var isSizeExact: Bool { if case .joined = content { false } else { true } }
    /// The v2 tree that etcd wants in the envelope.
    var tree: [UInt8] { if case .forEtcd(let snapshot) = content { snapshot.tree } else { [] } }

    /// Reads everything into `pipe`, no faster than `bytesPerSecond` and the pacer allow.
    func read(into pipe: BytePipe, bytesPerSecond: Int) throws {
        let start = MonotonicTime.now()
        var (offset, timer, work) = (0, StepTimer(), disk.pacer.map { PacedWork($0) })
        try forEachPiece { piece throws(DiskError) in
            offset += piece.count
            let isTaken = pipe.writeFromThread(piece)
            let early = .seconds(Double(offset) / Double(bytesPerSecond)) - (MonotonicTime.now() - start)
            let urgency: PacedWork.Urgency = disk.pacer?.load ?? .light >= .busy ? .pressing : .awaited
            let paced = work?.pause(urgency, processorTime: timer.lap(), cost: piece.count)
            let pause = max(early, paced ?? .zero)
            guard isTaken, pause < .milliseconds(1) || pipe.pauseThread(pause) else {
                throw DiskError(.read, path: path, errno: ECANCELED)
            }
        }
    }

    private struct Cut: Error, CustomStringConvertible {
        let description: String
    }

    private func forEachPiece(_ pass: @escaping ([UInt8]) throws(DiskError) -> Void) throws {
        switch content {
        case .forEtcd(let snapshot): try snapshot.send(to: pass)
        case .joined:
            try SnapshotContents(path: path, disk: disk, isAwaited: true).join(
                pieceSize: Self.pieceBytes, to: pass)
        case .file(let head):
            let file = try disk.open(path, .read)
            defer { disk.close(file) }
            for offset in stride(from: 0, to: size, by: Self.pieceBytes) {
                var piece: [UInt8] = []
                let count = min(Self.pieceBytes, size - offset)
                try disk.read(file, at: UInt64(offset), count: count, into: &piece)
                guard piece.count == count else {
                    throw Cut(
                        description: "\(path) was cut at offset \(offset + piece.count) while it was sent")
                }
                if offset == 0 { piece.replaceSubrange(head.indices, with: head) }
                try pass(piece)
            }
        }
    }
}
