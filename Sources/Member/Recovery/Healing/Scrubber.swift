import Backend
import Glibc
import Journal
import Raft

/// Reads the files of a running member, so that damage is found before they are needed. It changes nothing.
///
/// `goesOn` is told the bytes that were read since its last call, and may pause. When it returns false the
/// reading is given up.
package struct Scrubber {
    /// What is read. The raw value is a label of metrics.
    package enum Subject: String, CaseIterable, Sendable {
        case database, snapshots, log
    }

    package struct Damage: Equatable {
        /// Names the file and the place.
        package var text: String
        /// The snapshot that cannot be used, if it is one.
        package var snapshot: EntryID?
    }

    private let directory: DataDirectory
    private let environment: Environment
    private let disk: any Disk
    private let goesOn: (Int) -> Bool
    /// An index that the log has durably. A log that ends before it was cut.
    package var durable: () -> LogIndex = { LogIndex(0) }

    package init(
        directory: DataDirectory, environment: Environment, disk: any Disk = SystemDisk(),
        goesOn: @escaping (Int) -> Bool
    ) {
        self.directory = directory
        self.environment = environment
        self.disk = disk
        self.goesOn = goesOn
    }

    /// Returns the damage that was found; nil if the reading was given up, or failed for another reason.
    package func read(_ subject: Subject) -> [Damage]? {
        switch subject {
        case .database: readDatabase()
        case .snapshots: readSnapshots()
        case .log: findings(of: readLog)
        }
    }

    private func readDatabase() -> [Damage]? {
        do throws(BackendError) {
            guard try environment.scrub(goesOn: goesOn) else { return nil }
            return environment.damage.map { [Damage(text: "\($0)")] } ?? []
        } catch {
            return error.isDamage ? [Damage(text: "\(error)")] : nil
        }
    }

    private func readSnapshots() -> [Damage]? {
        let folder = SnapshotDirectory(directory.snapshots, disk: disk)
        guard let snapshots = try? folder.snapshots() else { return nil }
        var damages: [Damage] = []
        // For each file the parts that were found sound: it has several names, which share them.
        var verified: [UInt64?: Set<Int>] = [:]
        for id in snapshots {
            let node = try? disk.identity(folder.path(of: id)).node
            let found = findings { () throws(JournalError) in
                try readSnapshot(at: folder.path(of: id), verified: &verified[node, default: []])
            }
            // It may have been purged meanwhile.
            if (try? folder.snapshots().contains(id)) == false { continue }
            guard let found else { return nil }
            damages += found.map { Damage(text: $0.text, snapshot: id) }
        }
        return damages
    }

    private func readSnapshot(at path: String, verified: inout Set<Int>) throws(JournalError) -> Bool {
        do throws(JournalError) {
            return try SnapshotContents(path: path, disk: disk).scrub(verified: &verified, goesOn: goesOn)
        } catch .etcdSnapshot {
            // It has been read whole, and is sound.
            return true
        }
    }

    /// Reads the segments that exist now, as far as they are not purged before it comes to them.
    private func readLog() throws(JournalError) -> Bool {
        let durable = durable()
        var reached = LogIndex(0)
        var reader = try LogReader(in: directory.wal, disk: disk)
        let last = reader.segments[reader.segments.count - 1].sequence
        while reader.segments[reader.segment].sequence <= last {
            do throws(JournalError) {
                guard let record = try reader.next() else { break }
                guard goesOn(record.dataSize) else { return false }
                switch try? reader.withData({ try LogContent(record.kind, decoding: $0) }) {
                case .entry(let id, _, _): reached = max(reached, id.index)
                case .snapshot(let snapshot): reached = max(reached, snapshot.id.index)
                default: break
                }
            } catch .torn {
                // The record is being written.
                break
            } catch {
                let failed = reader.segments[reader.segment].sequence
                reader = try LogReader(in: directory.wal, disk: disk)
                if reader.segments[0].sequence <= failed { throw error }
            }
        }
        // The name of a segment tells how far those before it go, which may have been purged.
        guard reached >= durable || reader.segments[reader.segment].firstIndex > durable else {
            throw .malformed(path: reader.path, offset: reader.offset, .truncated)
        }
        return true
    }

    /// A file that is being written or removed can look damaged. So an error counts only if a second reading
    /// ends with the same one.
    private func findings(of reading: () throws(JournalError) -> Bool) -> [Damage]? {
        var first: JournalError?
        for _ in 0..<2 {
            do throws(JournalError) { return try reading() ? [] : nil } catch {
                if case .disk(let failure) = error, ![EIO, ENOENT].contains(failure.errno) { return nil }
                if error == first { return [Damage(text: "\(error)")] }
                first = error
            }
        }
        return nil
    }
}
