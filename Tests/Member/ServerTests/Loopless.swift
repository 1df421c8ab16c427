import DaemonConfiguration
import EtcdAPI
import Glibc
import Net
import Pacing
import Raft
import Recovery
import Replication
import Services
import Store
import Synchronization
import Telemetry
import TestSupport
import Testing
import Wire

@testable import RunningMember
@testable import MVCC
@testable import Server

/// A member with all its threads but the event loops, whose part the tests play as loop 0.
final class Loopless {
    let member: Server.Member
    private let scratch = Scratch()
    private var ids: RequestIDs
    private let bell: Doorbell
    /// How often the loop was told of a new revision.
    private(set) var visibleCount = 0

    init() throws {
        let root = scratch.database
        let configuration = try #require(
            ServerConfiguration(flags: ["--data-dir", root, "--log-level", "error"]))
        let log = try DaemonLog(configuration.logs)
        let registry = MetricsRegistry()
        let metrics = ServerMetrics(registry, methods: [], extensive: false)
        let directory = DataDirectory(root: root, wal: "")
        let booter = Booter(
            configuration: configuration, directory: directory, logger: log.logger,
            disk: MeasuringDisk(log: metrics.disk), resolve: { _ in [] })
        let booted = try booter.boot()
        member = try Server.Member(
            configuration: configuration, directory: directory, booted: booted, pacer: .forDaemon(),
            loopCount: 1, log: log, registry: registry, metrics: metrics)
        ids = member.links.boot.ids(loop: 0)
        bell = member.links.switchboard.loopBells[0]
        let budget = try #require(ConnectionBudget.ofDescriptorLimit())
        try member.start(booted, budget: budget) {}
        while !member.links.status.allowsLocalReads { bell.wait(timeout: .milliseconds(5)) }
        // The supervisor publishes the member, then the cluster's version: until then the replica and the
        // apply thread are at work.
        while member.store.membership.members.first?.name != "default"
            || member.store.membership.clusterVersion == nil
        {
            bell.wait(timeout: .milliseconds(5))
        }
    }

    deinit { member.stop() }

    var workers: GuestTurns.Workers {
        get throws {
            let workers = member.links.guests.workers.load()
            return try #require(workers)
        }
    }

    /// A Put of this loop.
    func put(valueBytes: Int = 1, keepsLease: Bool = false) -> ProposedEntry {
        var request: [UInt8] = []
        request.appendField(1, always: [UInt8]("k".utf8))
        request.appendField(2, always: [UInt8](repeating: 7, count: valueBytes))
        request.appendField(PutRequest.Field.ignoreLease, keepsLease)
        let id = ids.draw()
        var data: [UInt8] = []
        unsafe data.appendInternalRaftRequest(
            .put, request.span.bytes, id: id, username: [], authRevision: 0)
        return ProposedEntry(tag: id, data: data)
    }

    /// The ids of the replies that are there.
    func replies() -> [UInt64] {
        var batch: [LoopInput] = []
        let own = member.links.guests.applyLeft(for: 0)
        member.links.switchboard.loops[0].drain(into: &batch)
        if let own { batch.append(.applied(own)) }
        return batch.flatMap { (input) -> [UInt64] in
            guard case .applied(let applied) = input else { return [] }
            if applied.visible != nil { visibleCount += 1 }
            return applied.replies.map(\.id)
        }
    }

    /// The first replies that come, within ten seconds.
    func awaitReplies() -> [UInt64] {
        let end = MonotonicTime.now() + .seconds(10)
        while MonotonicTime.now() < end {
            let ids = replies()
            if !ids.isEmpty { return ids }
            bell.wait(timeout: .milliseconds(5))
        }
        return []
    }
}
