import Journal
import MVCC
import MemberCore
import Raft
import Replication

/// Drives the snapshot worker, and carries snapshot files between members as the daemon's peers thread does.
extension Member {
    func tell(_ input: SnapshotInput, _ running: Running) {
        running.snapshotting.append(input)
        if running.isSnapshotPlanned { return }
        running.isSnapshotPlanned = true
        plan(.snapshot(running.boot), in: chance.skewed(0, cluster.scenario.snapshotTime / 10))
    }

    /// A turn of the snapshot worker. It has turns while a file is being written, too.
    func minister(_ running: Running) {
        running.isSnapshotPlanned = false
        let inputs = running.snapshotting
        running.snapshotting.removeAll(keepingCapacity: true)
        for input in inputs { running.snapshotWorker.take(input, at: now, into: &running.outbox) }
        running.snapshotWorker.endTurn(at: now)
        draft(running)
        deliver(running)
    }

    /// Begins the file that is due. It has the present state, and is complete some time later.
    private func draft(_ running: Running) {
        while !running.isDrafting, running.snapshotWorker.isFileDue {
            do {
                running.draft = try SnapshotWriter.dump(running.keyspace.environment, into: snapshots) {
                    true
                }
                running.isDrafting = true
                plan(.snapshotDrafted(running.boot), in: chance.skewed(100, cluster.scenario.snapshotTime))
            } catch {
                running.snapshotWorker.failed(error, into: &running.outbox)
            }
        }
    }

    func finishDraft(_ running: Running) {
        running.isDrafting = false
        guard let writer = running.draft.take() else {
            fatalError("A snapshot file was finished, but none was begun.")
        }
        do {
            running.snapshotWorker.saved(try writer.finish(), into: &running.outbox)
        } catch {
            running.snapshotWorker.failed(error, into: &running.outbox)
        }
        draft(running)
        deliver(running)
    }

    /// Sends a snapshot message with the bytes of its file.
    func stream(_ message: Message, from path: String, _ running: Running) {
        guard case .snapshot(let metadata) = message.payload else {
            fatalError("A file was to be sent with a message that is no snapshot message.")
        }
        guard let file = try? disk.open(path, .read) else {
            return snapshotSent(to: message.to, hasArrived: false, running)
        }
        defer { disk.close(file) }
        var bytes: [UInt8] = []
        disk.read(file, at: 0, count: Int(disk.size(file)), into: &bytes)
        cluster.note("member \(place) sends \(message.to.hex) the snapshot at \(metadata.id.index.rawValue)")
        let stream = SnapshotStream(sender: running.boot, message: message, metadata: metadata, bytes: bytes)
        plan(.snapshotArrives(stream), in: chance.skewed(1_000, cluster.scenario.streamTime))
    }

    /// Reports how a transfer has ended.
    func snapshotSent(to member: MemberID, hasArrived: Bool, _ running: Running) {
        tell(.snapshotSent(to: member, hasArrived: hasArrived), in: running)
        tell(.sent(to: member), running)
    }

    /// Receives a whole transfer. The file is complete, verified and durable before Raft gets the message.
    func receive(_ stream: SnapshotStream, _ running: Running) -> Bool {
        guard stream.metadata.configuration.members.contains(id) else { return false }
        do throws(JournalError) {
            var file = try ReceivedSnapshot(in: snapshots, number: 0)
            try file.append(stream.bytes)
            _ = try file.finish(position: stream.metadata.id)
        } catch {
            return false
        }
        tell(.message(stream.message), in: running)
        if cluster.phase == .wild, !cluster.scenario.isOrderly, chance.happens(150) {
            plan(.crash(running.boot), in: chance.between(0, 20_000))
        }
        return true
    }
}

/// A snapshot file on its way to another member.
final class SnapshotStream {
    let sender: BootID
    /// The message of the snapshot, which names the state that is really sent.
    let message: Message
    let metadata: SnapshotMetadata
    let bytes: [UInt8]

    init(sender: BootID, message: Message, metadata: SnapshotMetadata, bytes: [UInt8]) {
        self.sender = sender
        self.message = message
        self.metadata = metadata
        self.bytes = bytes
    }
}
