import Backend
import Glibc
import Journal
import Logging
import Raft
import Store
import TestSupport

@testable import Recovery
@testable import RunningMember
@testable import Supervision

/// The data directory of member 1, removed with this object.
final class MemberHome {
    private let scratch = Scratch()
    let directory: DataDirectory
    let voters: ConfigurationState

    convenience init(voters ids: UInt64...) throws { try self.init(voters: ids) }

    init(voters ids: [UInt64]) throws {
        voters = ConfigurationState(voters: (ids.isEmpty ? [1] : ids).map { MemberID($0) })
        directory = DataDirectory(root: scratch.database, wal: "")
        for folder in [directory.root, directory.member, directory.snapshots] {
            try SystemDisk().createDirectory(folder)
        }
    }

    func id(_ term: UInt64, _ index: UInt64) -> EntryID {
        entryID(term, index)
    }

    /// The state at an entry; `version` tells one from another.
    func state(_ id: EntryID, version: String) -> [(bucket: Bucket, key: String, value: [UInt8])] {
        let member = ClusterMember(id: MemberID(1), peerURLs: ["http://127.0.0.1:2380"], name: "one")
        let number = { (value: UInt64) in
            (0..<8).map { UInt8(truncatingIfNeeded: value >> (56 - 8 * $0)) }
        }
        let ids = voters.voters.map { "\($0.rawValue)" }.joined(separator: ",")
        return [
            (.cluster, "clusterVersion", Array(version.utf8)),
            (.members, "1", Array(member.json.utf8)),
            (.meta, "confState", Array("{\"voters\":[\(ids)],\"auto_leave\":false}".utf8)),
            (.meta, "consistent_index", number(id.index.rawValue)),
            (.meta, "term", number(id.term.rawValue)),
        ]
    }

    func writeDatabase(_ id: EntryID, version: String) throws {
        var load = try BulkLoad(replacing: directory.database)
        for record in state(id, version: version) {
            try load.add(record.bucket, key: Array(record.key.utf8), value: record.value)
        }
        try load.finish()
    }

    func writeSnapshot(_ id: EntryID, version: String) throws {
        var writer = try SnapshotWriter(
            in: SnapshotDirectory(directory.snapshots),
            metadata: SnapshotMetadata(id: id, configuration: voters))
        for record in state(id, version: version) {
            let key = Array(record.key.utf8)
            try unsafe writer.append(
                bucket: record.bucket.name, key: key.span.bytes, value: record.value.span.bytes)
        }
        _ = try writer.finish()
    }

    func entry(_ index: UInt64, term: UInt64) -> Entry { Entry(id: id(term, index), data: [1]) }

    /// A log of entries 1 to 5 of term 2, committed up to 4, to which `body` adds.
    func writeLog(
        isMarked: Bool = false, options: LogOptions = LogOptions(),
        _ body: (inout DurableLog) throws -> Void = { _ in }
    ) throws {
        let metadata = LogMetadata(memberID: MemberID(1), clusterID: 7)
        var options = options
        options.marksSyncs = isMarked
        var log = try DurableLog.create(in: directory.wal, metadata: metadata, options: options)
        try log.save((1...5).map { entry($0, term: 2) }, hardState: hardState(2, 4), mustSync: true)
        try body(&log)
        try log.close()
    }

    func hardState(_ term: UInt64, _ commit: UInt64) -> HardState {
        HardState(term: Term(term), vote: nil, commit: LogIndex(commit))
    }

    func record(_ id: EntryID, in log: inout DurableLog) throws {
        try log.saveSnapshot(SnapshotMetadata(id: id, configuration: voters))
    }

    func recovery(_ other: DataDirectory? = nil) -> DirectoryRecovery {
        let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
        return DirectoryRecovery(directory: other ?? directory, disk: SystemDisk(), logger: logger) {
            Newcomer(localID: MemberID(1), clusterID: 7, start: .join, members: [])
        }
    }

    /// Boots, and tells what came of it.
    func boot(_ other: DataDirectory? = nil) throws -> (
        version: String?, restart: Node.Restart, newest: EntryID?
    ) {
        let boot = try recovery(other).run()
        guard case .restart(let restart) = boot.start else { throw BootError.cluster("founded") }
        return (boot.state.clusterVersion?.text, restart, boot.newestFile?.id)
    }
}
