import Backend
import Foundation
import Journal
import MVCC
import Raft
import Store
import TestSupport
import Testing
import Transfer

/// The database of a real etcd becomes that of a member beside its log.
@Suite struct TakeoverTests {
    private static let snapshot = URL(filePath: #filePath).deletingLastPathComponent()
        .appending(path: "../../Storage/BoltTests/Fixtures/etcd-3.4.23.snapshot.db").path

    /// A data directory with etcd's database, and a log of members 1 and 2 (a learner) that goes beyond it.
    private final class Home {
        private let scratch = Scratch()
        private var root: String { scratch.path }
        var snapshots: SnapshotDirectory { SnapshotDirectory(root + "/member/snap") }
        var wal: String { root + "/member/wal" }
        var database: String { root + "/member/snap/db" }

        init() throws {
            try FileManager.default.createDirectory(
                atPath: root + "/member/snap", withIntermediateDirectories: true)
            try FileManager.default.copyItem(atPath: TakeoverTests.snapshot, toPath: database)
        }

        func writeLog(end: UInt64, _ body: (inout DurableLog) throws -> Void = { _ in }) throws {
            let metadata = LogMetadata(memberID: MemberID(1), clusterID: 7)
            var log = try DurableLog.create(in: wal, metadata: metadata)
            try body(&log)
            let changes = [ConfigurationChange.Kind.addNode, .addLearnerNode]
            let entries = (1...end).map { index in
                let id = EntryID(term: Term(index < 5 ? 1 : 2), index: LogIndex(index))
                guard index <= 2 else { return Entry(id: id, data: []) }
                let member = ClusterMember(
                    id: MemberID(index), peerURLs: ["http://127.0.0.1:\(index)"], isLearner: index == 2)
                let change = ConfigurationEntry(
                    id: 0, change: ConfigurationChange(changes[Int(index) - 1], member.id),
                    context: Array(member.json.utf8))
                return Entry(
                    id: id, kind: .configurationChange, data: change.data(kind: .configurationChange))
            }
            let state = HardState(term: Term(2), vote: nil, commit: LogIndex(end))
            try log.save(entries, hardState: state, mustSync: true)
            try log.close()
        }

        func takeOver() throws -> Takeover.Report {
            let takeover = try Takeover(
                of: EtcdDatabase(path: database), log: LogOutline(of: wal), in: snapshots)
            return try takeover.run { _ in }
        }
    }

    @Test func `members and term come from the log, all else from the database`() throws {
        let home = try Home()
        let index = try EtcdDatabase(path: home.database).consistentIndex
        try home.writeLog(end: index.rawValue + 3)
        let report = try home.takeOver()
        #expect(report.position.id == EntryID(term: Term(2), index: index))
        #expect(report.position.configuration.voters == [MemberID(1)])
        #expect(report.position.configuration.learners == [MemberID(2)])
        let state = try StoredState.load(from: Environment(path: home.database))
        #expect(state.members.map(\.id) == [MemberID(1), MemberID(2)])
        #expect(state.members.map(\.peerURLs) == [["http://127.0.0.1:1"], ["http://127.0.0.1:2"]])
        #expect(state.configuration == report.position.configuration && state.consistentIndex == index)
        let hash = try OfflineDatabase.hashKV(home.database, revision: 0) { _ in }
        #expect(hash.hash == 1_436_330_961 && hash.compactRevision == 5)
        // etcd's file is there as it was, under its new name.
        let kept = try Data(contentsOf: URL(filePath: report.kept))
        #expect(report.kept == home.database + ".etcd")
        #expect(try kept == Data(contentsOf: URL(filePath: Self.snapshot)))
    }

    @Test func `the cluster's version is kept`() throws {
        let home = try Home()
        try home.writeLog(end: 100)
        _ = try home.takeOver()
        let state = try StoredState.load(from: Environment(path: home.database))
        #expect(state.clusterVersion?.text == "3.4.0")
    }

    @Test func `a file kept by an earlier takeover is not replaced`() throws {
        let home = try Home()
        try home.writeLog(end: 100)
        try Data([1]).write(to: URL(filePath: home.database + ".etcd"))
        #expect(try home.takeOver().kept == home.database + ".etcd.2")
        #expect(try Data(contentsOf: URL(filePath: home.database + ".etcd")) == Data([1]))
    }

    @Test func `a database ahead of its log is refused and left`() throws {
        let home = try Home()
        try home.writeLog(end: 3)
        #expect(throws: TransferError.self) { _ = try home.takeOver() }
        let left = try Data(contentsOf: URL(filePath: home.database))
        #expect(try left == Data(contentsOf: URL(filePath: Self.snapshot)))
    }
}

/// What a log says of itself before it is read for good.
@Suite struct LogOutlineTests {
    private func outline(_ body: (inout DurableLog) throws -> Void) throws -> LogOutline {
        let scratch = Scratch()
        let folder = scratch.path + "/wal"
        var log = try DurableLog.create(
            in: folder, metadata: LogMetadata(memberID: MemberID(1), clusterID: 7))
        try body(&log)
        try log.close()
        return try LogOutline(of: folder)
    }

    private func save(_ indexes: ClosedRange<UInt64>, term: UInt64, to log: inout DurableLog) throws {
        let entries = indexes.map { Entry(id: entryID(term, $0), data: [1]) }
        let state = HardState(term: Term(term), vote: nil, commit: LogIndex(indexes.upperBound))
        try log.save(entries, hardState: state, mustSync: true)
    }

    private func snapshot(_ id: EntryID) -> SnapshotMetadata {
        SnapshotMetadata(id: id, configuration: ConfigurationState(voters: [MemberID(1)]))
    }

    @Test func `a snapshot of the member's own leaves the log complete from its beginning`() throws {
        let outline = try outline { log in
            try save(1...9, term: 2, to: &log)
            try log.saveSnapshot(snapshot(entryID(2, 6)))
        }
        #expect(outline.completes(LogIndex(0)) && outline.completes(LogIndex(9)))
        #expect(!outline.completes(LogIndex(10)))
        #expect(outline.term(at: LogIndex(4)) == Term(2) && outline.term(at: LogIndex(10)) == nil)
    }

    @Test func `what a received snapshot holds is not in the log`() throws {
        let outline = try outline { log in
            try save(1...9, term: 2, to: &log)
            try log.saveSnapshot(snapshot(entryID(3, 20)))
            try save(21...22, term: 3, to: &log)
        }
        #expect(!outline.completes(LogIndex(9)) && outline.completes(LogIndex(20)))
        #expect(outline.term(at: LogIndex(20)) == Term(3))
    }
}
