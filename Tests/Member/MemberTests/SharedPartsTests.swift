import Backend
import Glibc
import Journal
import MVCC
import Raft
import Replication
import Simulation
import TestSupport
import Testing

@testable import Recovery
@testable import RunningMember
@testable import Supervision

@Suite struct `Snapshots that share parts` {
    private static let tiny = 200...800

    /// Writes keys, leases and users at random, and now and then begins a compaction.
    private func change(_ store: ChangingStore, _ random: inout Seeded) throws {
        for _ in 0..<random.below(40) {
            store.put(random.below(1 + random.below(120)), random.bytes(random.below(60), in: 97...99))
        }
        var changes = (0..<random.below(20)).map { _ in
            lease(random.below(200), ttl: random.one(in: 3) ? nil : UInt8(random.below(2)))
        }
        // Such long names share one record of the database.
        let user = [UInt8](repeating: 117, count: 509) + random.bytes(random.below(5), in: 97...98)
        changes.append(BucketChange(.authUsers, key: user, value: random.one(in: 4) ? nil : [10, 1]))
        let revision = store.keyspace.currentRevision - Int64(random.below(30))
        if random.one(in: 4), revision > max(store.keyspace.compactedRevision, 0) {
            try store.keyspace.compact(at: revision)
        }
        try store.flush(changes, flushesMax: random.one(in: 2) ? 2 : .max)
    }

    /// A store of 40 keys, and its first snapshot.
    private func filled() throws -> (ChangingStore, SnapshotRig, SnapshotSummary) {
        let (store, rig) = (try ChangingStore(), try SnapshotRig(partSizes: Self.tiny))
        var random = Seeded(seed: 1)
        for key in 0..<40 { store.put(key, random.bytes(30)) }
        try store.flush()
        return (store, rig, try rig.snapshot(of: store))
    }

    /// Adds ten keys and makes a snapshot.
    private func next(_ store: ChangingStore, _ rig: SnapshotRig, meanwhile: () -> Bool = { true }) throws
        -> SnapshotSummary
    {
        for key in 0..<10 { store.put(key, [UInt8](repeating: 8, count: 30)) }
        try store.flush()
        return try rig.snapshot(of: store, meanwhile: meanwhile)
    }

    private func flip(_ offset: Int, of path: String, in rig: SnapshotRig) throws {
        var bytes = try rig.bytes(of: path)
        bytes[offset] ^= 1
        try rig.replace(path, by: bytes)
    }

    @Test(arguments: [1, 2, 3] as [UInt64])
    func `each has the records of the database by its name, as a copy, and sent`(seed: UInt64) throws {
        let (store, rig) = (try ChangingStore(), try SnapshotRig(partSizes: Self.tiny, snapshotsMax: 3))
        var random = Seeded(seed: seed)
        var (thinned, appended) = (0, 0)
        var kept: [(path: String, records: [PlainRecord])] = []
        for round in 0..<40 {
            try change(store, &random)
            let (summary, expected) = (try rig.snapshot(of: store), try store.records)
            kept = kept.suffix(2) + [(summary.path, expected)]
            for each in kept {
                try #require(try rig.records(in: each.path) == each.records, "round \(round)")
            }
            #expect(summary.recordCount == expected.count)
            #expect(rig.cost.damage == nil)
            #expect(rig.disk.list(rig.worker.directory.path)?.count == kept.count)
            thinned += summary.parts.count { $0.liveSize < $0.size / 2 }
            if rig.cost.isAppended { appended += 1 }

            let other = try SnapshotRig(partSizes: Self.tiny)
            try other.replace("/copy", by: rig.bytes(of: kept[0].path))
            #expect(try kept.map(\.records).contains(other.records(in: "/copy")), "round \(round)")
            var received = try ReceivedSnapshot(in: other.worker.directory, number: 1)
            try SnapshotContents(path: summary.path, disk: rig.disk).join(pieceSize: 100) {
                try received.append($0)
            }
            let whole = try received.finish(position: summary.metadata.id)
            #expect(try !other.disk.hasParts(at: whole.path))
            #expect(try other.records(in: whole.path) == expected, "round \(round)")
        }
        #expect(thinned > 10)
        #expect((10..<38).contains(appended))
    }

    @Test func `a snapshot is sent as it is, without the later ones of its file`() throws {
        let (store, rig, first) = try filled()
        let expected = try store.records
        _ = try next(store, rig)
        let (head, size) = try #require(try SnapshotContents(path: first.path, disk: rig.disk).copyForPeer)
        let (bytes, other) = (try rig.bytes(of: first.path), try SnapshotRig(partSizes: Self.tiny))
        #expect(size < bytes.count)
        var received = try ReceivedSnapshot(in: other.worker.directory, number: 1)
        var shown = 0
        try received.append(head + bytes[head.count..<size]) { _, _, _ in shown += 1 }
        let path = try received.finish(position: first.metadata.id) { _, _, _ in shown += 1 }.path
        #expect(try other.records(in: path) == expected && shown == expected.count)
    }

    @Test func `a small state is a file of version 1 each time`() throws {
        let (store, _, _) = try filled()
        let rig = try SnapshotRig(partSizes: SnapshotDirectory("/").partSizes)
        for _ in 0..<2 { #expect(try rig.bytes(of: next(store, rig).path)[8] == 1) }
        #expect(try rig.room.fileCount == 2)
    }

    @Test func `a copy is valid whenever it is made`() throws {
        let (store, rig, first) = try filled()
        let before = try store.records
        var copies: [[UInt8]] = []
        let second = try next(store, rig) {
            copies.append((try? rig.bytes(of: first.path)) ?? [])
            return true
        }
        let grown = try rig.bytes(of: first.path)
        #expect(Set(copies.map(\.count)).count > 1)
        // A slow program has the beginning from before, and the end from later.
        copies.append(Array(copies[0][..<512] + grown[512...]))
        for copy in copies {
            try rig.replace("/copy", by: copy)
            #expect(try rig.records(in: "/copy") == before)
        }
        try rig.replace("/copy", by: grown)
        #expect(try rig.records(in: "/copy") == store.records)
        #expect(try SnapshotReader(path: "/copy", disk: rig.disk).earlier == [first.metadata.id])
        // One that took the size first.
        let name = "/" + SnapshotDirectory.name(of: first.metadata.id)
        try rig.replace(name, by: Array(grown.prefix(copies[0].count)))
        #expect(try rig.records(in: name) == before)
        #expect(try rig.disk.identity(second.path).nameCount == 2)
    }

    @Test func `a copy that is cut or damaged never gives other records`() throws {
        let (store, rig, _) = try filled()
        let second = try next(store, rig)
        let (sound, expected) = (try rig.bytes(of: second.path), try store.records)
        var unnoticed = 0
        for place in sound.indices {
            try rig.replace("/copy", by: Array(sound[..<place]))
            #expect(throws: JournalError.self, "cut at \(place)") { try rig.records(in: "/copy") }
            try rig.replace("/copy", by: sound)
            try flip(place, of: "/copy", in: rig)
            guard let records = try? rig.records(in: "/copy") else { continue }
            #expect(records == expected, "flipped at \(place)")
            unnoticed += 1
        }
        // Outlines and earlier lists are not needed.
        #expect(unnoticed < sound.count / 2)
    }

    @Test func `a hard link of a user keeps its snapshot`() throws {
        let (store, rig, first) = try filled()
        let before = try rig.bytes(of: first.path)
        try rig.disk.link(first.path, to: "/mine")
        #expect(try rig.records(in: next(store, rig).path) == store.records)
        #expect(try rig.bytes(of: "/mine") == before)
        _ = try next(store, rig)
        #expect(rig.cost.isAppended)
    }

    @Test(arguments: [EPERM, EMLINK, ENOSYS])
    func `without hard links a whole file is written`(failure: Int32) throws {
        let (store, rig, _) = try filled()
        rig.disk.arm(.error(step: rig.disk.steps, errno: failure))
        #expect(try rig.records(in: next(store, rig).path) == store.records)
        #expect(try rig.room.fileCount == 2)
        #expect(rig.cost.damage == nil)
    }

    @Test func `one that is given up leaves the file as it was`() throws {
        let (store, rig, first) = try filled()
        let before = try rig.bytes(of: first.path)
        #expect(throws: SnapshotRig.GivenUp.self) { try next(store, rig) { false } }
        #expect(try rig.bytes(of: first.path) == before)
        #expect(try rig.disk.identity(first.path).nameCount == 1)
    }

    @Test func `a second one at the same index leaves one name`() throws {
        let (store, rig, first) = try filled()
        #expect(try rig.records(in: rig.snapshot(of: store).path) == store.records)
        #expect(try rig.disk.identity(first.path).nameCount == 1)
    }

    @Test func `records that a replaced database has again are in the next snapshot`() throws {
        let (ahead, behind) = (try ChangingStore(), try ChangingStore())
        for store in [ahead, behind] {
            for number in 0..<200 { store.put(number % 100, [1, 2, 3]) }
            try store.flush()
            try store.keyspace.compact(at: 200)
        }
        try ahead.flush()
        try behind.flush(flushesMax: 1)
        let rig = try SnapshotRig(partSizes: Self.tiny)
        #expect(try !rig.snapshot(of: ahead).parts.isEmpty)
        #expect(try behind.records.count > ahead.records.count)
        #expect(try rig.records(in: rig.snapshot(of: behind).path) == behind.records)
    }

    @Test func `parts with other values under the same revisions are not shared`() throws {
        let (_, rig, _) = try filled()
        let other = try ChangingStore()
        var random = Seeded(seed: 1)
        for key in 0..<40 { other.put(key, random.bytes(30).map { key == 3 ? ~$0 : $0 }) }
        try other.flush()
        #expect(try rig.records(in: rig.snapshot(of: other).path) == other.records)
        #expect(rig.cost.isAppended)
    }

    @Test func `damage that the next snapshot meets makes it a new file`() throws {
        let (store, rig, first) = try filled()
        try flip(first.parts[0].offset + 20, of: first.path, in: rig)
        store.put(0, [1])
        try store.keyspace.compact(at: store.keyspace.currentRevision)
        #expect(try rig.records(in: next(store, rig).path) == store.records)
        #expect(rig.cost.damage?.description.contains(first.path) == true)
        #expect(try rig.room.fileCount == 2)
    }

    @Test func `the scrubber reads a file once, and what it finds makes the next snapshot a new file`() throws
    {
        let (store, rig, first) = try filled()
        for _ in 0..<3 { _ = try next(store, rig) }
        let last = try next(store, rig)
        var size = 0
        let scrubber = Scrubber(
            directory: DataDirectory(root: "", wal: ""), environment: store.keyspace.environment,
            disk: rig.disk
        ) {
            size += $0
            return true
        }
        #expect(scrubber.read(.snapshots) == [])
        #expect((Int(last.rawSize)..<2 * Int(last.rawSize)).contains(size))

        let part = try #require(last.parts.last)
        try flip(part.offset + part.outlineSize + 20, of: last.path, in: rig)
        #expect(scrubber.read(.snapshots)?.map(\.snapshot) == [last.metadata.id])
        try flip(first.parts[0].offset + 20, of: last.path, in: rig)
        #expect(scrubber.read(.snapshots)?.count == 5)

        // The report comes while the next one is being appended.
        var reports = [first.metadata.id]
        let whole = try next(store, rig) {
            if let report = reports.popLast() { rig.tell(.damaged(report)) }
            return true
        }
        #expect(try rig.disk.identity(whole.path).nameCount == 1)
        #expect(try rig.records(in: whole.path) == store.records)
    }

    @Test func `a crash or an error at any step leaves whole snapshots, and the next one is right`() throws {
        // Six states. The fourth has nothing in common with the third, and so gets a new file.
        let stores = try (1...6).map { time in
            var random = Seeded(seed: time < 4 ? 4 : 5)
            let store = try ChangingStore()
            for _ in 0..<(2 + time) { try change(store, &random) }
            return store
        }
        let states = try stores.map { try $0.records }
        func run(_ fault: SimulatedDisk.Fault) throws -> (disk: SimulatedDisk, last: EntryID?, appended: Int)
        {
            let rig = try SnapshotRig(
                partSizes: 300...2400, snapshotsMax: 2, disk: SimulatedDisk(fault: fault))
            var (last, appended): (EntryID?, Int) = (nil, 0)
            for store in stores.dropLast() {
                last = (try? rig.snapshot(of: store).metadata.id) ?? last
                if rig.cost.isAppended { appended += 1 }
            }
            return (rig.disk, last, appended)
        }
        let plain = try run(.none)
        #expect(plain.appended == 3)
        for step in 4..<plain.disk.steps {
            let (crashed, failed) = (try run(.crash(step: step)), try run(.error(step: step, errno: ENOSPC)))
            let cuts = (0..<2).map { (crashed.disk.afterCrash(seed: UInt64(2 * step + $0)), crashed.last) }
            for (disk, last) in cuts + [(crashed.disk.afterExit(), crashed.last), (failed.disk, failed.last)]
            {
                let rig = try SnapshotRig(partSizes: 300...2400, disk: disk)
                let directory = rig.worker.directory
                try rig.snapshot(of: stores[5])
                let found = try directory.snapshots()
                #expect(last.map(found.contains) ?? true, "step \(step)")
                #expect(disk.list(directory.path)?.count == found.count, "step \(step)")
                #expect(rig.cost.damage == nil, "step \(step)")
                for id in found {
                    let records = try rig.records(in: directory.path(of: id))
                    #expect(records == states[Int(id.index.rawValue) - 3], "step \(step)")
                }
            }
        }
    }
}
