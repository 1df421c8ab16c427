import Backend
import Foundation
import Journal
import MVCC
import Raft
import Store
import TestSupport
import Testing
import Transfer

@Suite struct `Snapshots in etcd's form` {
    private static let fixture = URL(filePath: #filePath).deletingLastPathComponent()
        .appending(path: "../../Storage/BoltTests/Fixtures/etcd-3.4.23.snapshot.db")
    private static let members = [
        ClusterMember(id: MemberID(1), peerURLs: ["http://a:1"], name: "a\"", clientURLs: ["http://a:2"]),
        ClusterMember(id: MemberID(0x20), peerURLs: ["http://b:1"], isLearner: true),
    ]
    private static let position = SnapshotMetadata(
        id: EntryID(term: Term(7), index: LogIndex(900)),
        configuration: ConfigurationState(voters: [MemberID(1)], learners: [MemberID(0x20)]))
    private let folder = Scratch()
    private var directory: SnapshotDirectory { SnapshotDirectory(folder.path) }

    private func tree(_ version: String) -> [UInt8] {
        V2Tree.encode(members: Self.members, removed: [MemberID(9)], clusterVersion: ClusterVersion(version))
    }

    /// Returns the path of the `.snap` file.
    private func receive(
        _ bytes: [UInt8], tree: [UInt8], at position: SnapshotMetadata = position
    ) throws -> String {
        var snapshot = try SnapshotFromEtcd(at: position, tree: tree, path: folder.path + "/tmp.db")
        try snapshot.append(bytes)
        try snapshot.finish(in: directory, number: 1)
        return directory.path(of: position.id)
    }

    /// The tree, the bytes, and the path of a copy of them.
    private func send(_ path: String) throws -> (tree: [UInt8], bytes: [UInt8], path: String) {
        let snapshot = try SnapshotForEtcd(path, on: SystemDisk())
        var bytes: [UInt8] = []
        try snapshot.send { bytes += $0 }
        #expect(bytes.count == snapshot.size)
        try Data(bytes).write(to: URL(filePath: folder.path + "/sent"))
        return (snapshot.tree, bytes, folder.path + "/sent")
    }

    private func records(_ path: String) throws -> [String: [UInt8]] {
        var records: [String: [UInt8]] = [:]
        try StateSource(path: path).forEach { bucket, key, value in
            let name = key.withUnsafeBytes { String(decoding: $0, as: UTF8.self) }
            records["\(bucket.name)/\(name)"] = value.withUnsafeBytes { [UInt8]($0) }
            return true
        }
        return records
    }

    /// A `.snap` file of these records, which are in order.
    private func write(_ records: [(Bucket, String, String)]) throws -> String {
        var writer = try SnapshotWriter(in: directory, metadata: Self.position)
        for (bucket, key, value) in records {
            let (key, value) = (Array(key.utf8), Array(value.utf8))
            try writer.append(bucket: bucket.name, key: key.span.bytes, value: value.span.bytes)
        }
        return try writer.finish().path
    }

    @Test func `members and version come from the tree, and the position from the message`() throws {
        let path = try receive(Array(Data(contentsOf: Self.fixture)), tree: tree("3.5.0"))
        var state = StoredState()
        try StateSource(path: path).forEach { bucket, key, value in
            state.take(bucket, key.withUnsafeBytes { [UInt8]($0) }, value.withUnsafeBytes { [UInt8]($0) })
        }
        #expect(state.members == Self.members && state.removed == [MemberID(9)] && state.hasEtcd)
        #expect(state.clusterVersion == ClusterVersion("3.5.0"))
        #expect(state.consistentIndex == LogIndex(900) && state.consistentTerm == Term(7))
        #expect(state.configuration == Self.position.configuration)
        #expect(try OfflineDatabase.hashKV(path, revision: 0) { _ in }.hash == 1_436_330_961)
        #expect(folder.names.count == 1)
    }

    @Test(arguments: [true, false])
    func `a state that goes to etcd and comes back is the same`(hasTree: Bool) throws {
        let path = try receive(Array(Data(contentsOf: Self.fixture)), tree: tree("3.5.0"))
        let (before, sent) = (try records(path), try send(path))
        #expect(sent.tree == tree("3.5.0"))
        #expect(try StateSource(path: sent.path).firstDamage() == nil)
        #expect(try records(receive(sent.bytes, tree: hasTree ? sent.tree : [])) == before)
    }

    @Test(
        arguments: [
            ("3.4.0", "", nil), ("3.5.0", "", nil), ("3.6.0", "", "3.6.0"), ("3.7.0", "", "3.7.0"),
            ("3.7.0", "3.6.0", "3.6.0"), ("3.6.0", "3.5.0", nil),
        ] as [(String, String, String?)])
    func `the database suits the cluster version`(version: String, target: String, stored: String?) throws {
        let downgrade = DowngradeTarget(enabled: !target.isEmpty, version: target).json
        let learner = ClusterMember(id: MemberID(2), peerURLs: ["u"], isLearner: true, becomesVoter: true)
        let path = try write([
            (.cluster, "clusterVersion", version), (.cluster, "downgrade", downgrade),
            (.cluster, "hasEtcd", "true"), (.members, "2", learner.json), (.meta, "confState", "{}"),
            (.meta, "storageVersion", "3.7.0"), (.meta, "term", "12345678"),
        ])
        let sent = try records(send(path).path).mapValues { String(decoding: $0, as: UTF8.self) }
        #expect(sent["meta/storageVersion"] == stored && sent["cluster/hasEtcd"] == nil)
        #expect(sent["members/2"] == #"{"id":2,"peerURLs":["u"],"isLearner":true}"#)
        for name in ["meta/term", "meta/confState", "cluster/downgrade"] {
            #expect((sent[name] == nil) == (version == "3.4.0"))
        }
    }

    @Test func `a damaged database is refused, or can be installed`() throws {
        let whole = try Array(Data(contentsOf: Self.fixture))
        var refused = 0
        for place in whole.indices where whole[place] != 0 && place % 13 == 0 {
            var damaged = whole
            damaged[place] ^= 1 << (place % 8)
            guard let path = try? receive(damaged, tree: tree("3.5.0")) else {
                refused += 1
                #expect(folder.names.isEmpty)
                continue
            }
            _ = try OfflineDatabase.hashKV(path, revision: 0) { _ in }
            try FileManager.default.removeItem(atPath: path)
        }
        #expect(refused > 10)
    }

    @Test func `a database that is cut or ahead of its message, and a damaged tree are refused`() throws {
        let whole = try Array(Data(contentsOf: Self.fixture))
        var early = Self.position
        early.id.index = LogIndex(2)
        for count in [0, 100, 8192, 20479] {
            #expect(throws: TransferError.self) { try receive(Array(whole[..<count]), tree: tree("3.5.0")) }
        }
        #expect(throws: TransferError.self) { try receive(whole, tree: tree("3.5.0"), at: early) }
        #expect(throws: TransferError.self) { try receive(whole, tree: tree("3.5.0").dropLast()) }
        #expect(folder.names.isEmpty)
    }
}
