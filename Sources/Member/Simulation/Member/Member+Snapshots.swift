import Backend
import Journal
import MVCC
import Net
import Pacing
import Raft
import Recovery
import Replication
import RunningMember
import Store
import Transfer

/// Plays the snapshot thread, and carries snapshot files between members as the daemon's peers thread does.
extension Member {
    /// A turn of the snapshot thread. A file is written some time after it has begun, so that writes,
    /// compactions and received snapshots come in between.
    func minister(_ running: Running) {
        if running.snapshots.turn() { judgeLowSpace(running) }
        guard !running.isDrafting, running.snapshots.worker.isDue else { return }
        guard running.snapshots.beginFile() else { return cluster.count(.snapshotIsLeftOut) }
        (running.isDrafting, running.holdsImage) = (true, true)
        plan(.snapshotDrafted(running.boot), in: chance.skewed(50, cluster.scenario.snapshotTime / 2))
    }

    /// Writes the file at once. Its steps then take their time, and it is complete after the last.
    private func dump(_ running: Running) {
        let environment = running.keyspace.environment
        let readsBefore = environment.openReads
        do {
            running.draft = try running.snapshots.dump { size in
                // The daemon's steps are far smaller than the pacer's unit.
                let unit = cluster.scenario.pacing.unit / 4
                running.draftSteps += stride(from: 0, to: size, by: unit).map { min(unit, size - $0) }
                cluster.referee.expect(
                    environment.openReads == readsBefore,
                    "member \(place) holds pages of its database while a snapshot pauses")
                return true
            }
            plan(.snapshotDrafted(running.boot), in: chance.skewed(50, cluster.scenario.snapshotTime / 2))
        } catch {
            if let error = error as? BackendError, !hasFlippedBit {
                cluster.referee.fail("member \(place) has lost records that a snapshot held: \(error)")
            }
            endFile(running) { throw error }
        }
    }

    /// Checks that slow snapshots have left nothing behind when the cluster is at rest: no records that are
    /// held, and no more of the WAL in use than --snapshot-count allows.
    func checkNothingPilesUp(_ running: Running) {
        guard !running.isDrafting, !running.isAwake[SimulatedThread.snapshot.rawValue] else { return }
        let holds = running.keyspace.environment.holds
        cluster.referee.expect(holds.count == 0, "member \(place) holds records at rest")
        // One that is due may be on its way to the worker, or wait after a failure.
        let allowed = 2 * (cluster.scenario.snapshotCounts.max() ?? 0)
        let last = running.snapshots.worker.checkpoint
        cluster.referee.expect(
            running.machine.consistentIndex <= last + allowed,
            "member \(place) needs its WAL since \(last.rawValue) at rest")
    }

    /// Goes on with the file: writes it, lets a step pass, finishes it, or turns to the next.
    func advanceDraft(_ running: Running) {
        if exchange(&running.holdsImage, with: false) { return dump(running) }
        guard running.draft != nil else {
            running.isDrafting = false
            return minister(running)
        }
        guard let size = running.draftSteps.popFirst() else {
            return endFile(running) { running.draft.take() }
        }
        guard running.snapshots.mayGoOn else {
            cluster.note("member \(place) gives a snapshot file up")
            running.draft = nil
            return endFile(running) { nil }
        }
        let isSlow = cluster.lasting?.suffers(self, from: .compressor) == true
        let time = Duration.microseconds(isSlow ? 400 * size : size / 16)
        let pause = running.snapshots.pause(afterReading: size, processorTime: time)
        plan(.snapshotDrafted(running.boot), in: max(time, pause).delay)
    }

    private func endFile(_ running: Running, _ written: () throws -> SnapshotWriter?) {
        running.draftSteps = []
        running.snapshots.endFile(written)
        plan(.snapshotDrafted(running.boot), in: Duration.zero.delay)
    }

    /// Sends a snapshot message with the bytes of its file, in etcd's form if either member plays etcd.
    func stream(_ message: Message, from path: String, _ running: Running) {
        guard case .snapshot(let metadata) = message.payload else {
            fatalError("A file was to be sent with a message that is no snapshot message.")
        }
        let isToEtcd = cluster.place(of: message.to).flatMap { cluster.members[$0].etcdVersion } != nil
        guard let (bytes, tree) = try? read(path, forEtcd: isToEtcd || etcdVersion != nil) else {
            return running.switchboard.snapshotSent(to: message.to, hasArrived: false)
        }
        cluster.note(
            "member \(place) sends \(message.to.hex) the snapshot at \(metadata.id.index.rawValue)"
                + (tree == nil ? "" : " in etcd's form"))
        let stream = SnapshotStream(
            sender: running.boot, message: message, metadata: metadata, bytes: bytes, tree: tree)
        stream.isOfCalm = cluster.phase == .calm
        stream.earlierArrivalCount = cluster.catchUp.arrivalCount
        if let receiver = cluster.member(message.to), cluster.network.reaches(from: place, to: receiver.place)
        {
            receiver.expect(stream)
        }
        cluster.division?.noteSnapshot(from: self, to: cluster.member(message.to))
        let time = cluster.lasting?.sendSnapshot() ?? chance.skewed(1_000, cluster.scenario.streamTime)
        plan(.snapshotArrives(stream), in: time)
    }

    /// Tells the replica which snapshot is on its way in, or that none is any more.
    func expect(_ stream: SnapshotStream?, idle: Duration = .zero) {
        guard let running, etcdVersion == nil else { return }
        running.incoming = stream
        tell(.receiving(snapshot: stream?.metadata.id.index, idle: idle), running)
    }

    private func read(_ path: String, forEtcd: Bool) throws -> (bytes: [UInt8], tree: [UInt8]?) {
        var bytes: [UInt8] = []
        if forEtcd {
            let snapshot = try SnapshotForEtcd(path, on: disk)
            try snapshot.send { bytes += $0 }
            return (bytes, snapshot.tree)
        }
        let file = try disk.open(path, .read)
        defer { disk.close(file) }
        let contents = try disk.hasParts(at: path) ? SnapshotContents(path: path, disk: disk) : nil
        if let (head, size) = contents?.copyForPeer {
            cluster.count(.snapshotIsSentWithItsParts)
            disk.read(file, at: 0, count: size, into: &bytes)
            bytes.replaceSubrange(head.indices, with: head)
        } else if let contents {
            try contents.join(pieceSize: 1) { bytes += $0 }
        } else {
            disk.read(file, at: 0, count: Int(disk.size(file)), into: &bytes)
        }
        return (bytes, nil)
    }

    /// Receives a whole transfer. The file is complete, verified and durable before Raft gets the message.
    func receive(_ stream: SnapshotStream, _ running: Running) -> Bool {
        guard stream.metadata.configuration.members.contains(id) else { return false }
        if let tree = stream.tree {
            guard convert(stream, tree) else { return false }
        } else {
            // The program was swapped after the sender had asked, which has broken the connection.
            guard etcdVersion == nil, (try? store(stream, running)) != nil else { return false }
        }
        running.durableChecker.noteArrival(of: stream.message)
        tell(.messages([stream.message]), running)
        if cluster.phase == .wild, !cluster.scenario.isOrderly, chance.happens(150) {
            plan(.crash(running.boot), in: chance.between(0, 20_000))
        }
        if cluster.scenario.duplicatePermille > 0, !cluster.scenario.isOrderly, !stream.isGivenUp {
            running.repeated = stream
        }
        return true
    }

    /// Cuts the power once between the record of a received snapshot and the exchange of the database. Most
    /// snapshots come just after the faults have ended.
    func interruptInstall(of metadata: SnapshotMetadata, _ running: Running) {
        let scenario = cluster.scenario
        guard interruptedSnapshot == nil, !scenario.isOrderly, !scenario.isDrill, cluster.phase != .divided,
            cluster.now < cluster.calmBegins + scenario.calmTime / 5
        else { return }
        interruptedSnapshot = metadata.id.index
        plan(.crash(running.boot), in: 0)
    }

    /// Lets a snapshot arrive again when the member's memory no longer has its entry. By chance alone, a late
    /// one seldom comes then and in the same term.
    func repeatOvertakenSnapshot(_ running: Running) {
        guard let stream = running.repeated, running.replica.status.first > stream.metadata.id.index + 1
        else { return }
        (running.repeated, stream.isGivenUp, stream.isOfCalm) = (nil, true, false)
        plan(.snapshotArrives(stream), in: 0)
    }

    private func store(_ stream: SnapshotStream, _ running: Running) throws(JournalError) {
        running.receivedCount += 1
        let file = try IncomingSnapshot(
            in: snapshots, number: 0, database: directory.database + ".new.\(running.receivedCount)",
            for: running.links.loadedSnapshot)
        try file.append(stream.bytes)
        try file.finish(position: stream.metadata.id)
    }

    /// Stores a snapshot of etcd's form, which has no digest. Now and then it is cut, and must be refused.
    private func convert(_ stream: SnapshotStream, _ tree: [UInt8]) -> Bool {
        let isCut = cluster.phase == .wild && !cluster.scenario.isOrderly && chance.happens(100)
        let bytes = isCut ? Array(stream.bytes.prefix(chance.below(stream.bytes.count))) : stream.bytes
        do throws(TransferError) {
            var file = try SnapshotFromEtcd(
                at: stream.metadata, tree: tree, path: directory.database + "-sent")
            try file.append(bytes)
            try file.finish(in: snapshots, number: 0)
        } catch {
            if !isCut, !disk.hasFailed, !disk.hasRunFull {
                cluster.referee.fail("member \(place) refuses a snapshot: \(error)")
            }
            return false
        }
        if isCut { cluster.referee.fail("member \(place) takes a snapshot that was cut") }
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
    /// Set if the bytes are a bbolt file.
    let tree: [UInt8]?
    /// True when the sender has given the transfer up, although all its bytes are under way.
    var isGivenUp = false
    /// True if it was sent after the faults had ended.
    var isOfCalm = false
    /// The snapshots that `CatchUpChecker` had seen arrive when this one was sent.
    var earlierArrivalCount = 0

    init(sender: BootID, message: Message, metadata: SnapshotMetadata, bytes: [UInt8], tree: [UInt8]?) {
        self.tree = tree
        self.sender = sender
        self.message = message
        self.metadata = metadata
        self.bytes = bytes
    }
}
