import Archive
import Backend
import Journal
import MVCC
import Pacing
import Raft
import Recovery
import Replication
import RunningMember
import Scheduling

/// Checks that database, WAL and memory keep their bounds under a `LastingLoad`, and that writes wait only
/// when something other than the archive or a snapshot is behind.
///
/// It measures the members themselves, and takes no number from the pacer. Its bounds are those of
/// docs/operating/sizing.md, in the units of the run.
struct BacklogChecker {
    /// A member looks at its backlogs after each batch of entries, and so passes a bound by up to this.
    private static let overshoot = 8

    private let scenario: LastingScenario
    private unowned let cluster: Cluster
    /// The most records that a database without any delay would have had so far.
    private var recordsPeak = 0
    /// The most KiB that an archive has lacked so far. The WAL keeps those too.
    private var archivePeak = 0
    /// The revision at each `look`.
    private var revisions: [Int64] = []
    /// When each member last kept segments for another.
    private var lastClaim: [Int: Moment] = [:]

    /// When any member was last behind with its work. The pace stays limited for two election timeouts.
    private var lastBacklog = Moment.start

    init(_ scenario: LastingScenario, in cluster: Cluster) {
        (self.scenario, self.cluster) = (scenario, cluster)
    }

    /// Has to be called after each turn of an apply worker.
    mutating func applied(by member: Member, _ running: Running) {
        let (model, keyspace) = (cluster.referee.model, running.keyspace)
        recordsPeak = max(recordsPeak, Int(model.revision - model.compacted) + model.keyCount)
        let records = ((try? keyspace.environment.read().count(.key)) ?? 0) + keyspace.unflushedRecordCount
        let margin =
            scenario.bottleneck == .absence && running.boot.number > 1
            ? max(8, keyspace.environment.totalSize.bytes / 8 / LastingScenario.unit) : 512 + 64
        expect(
            (records - recordsPeak) * LastingScenario.valueSize, within: margin, "compacted history", member)
        if keyspace.unflushedBytes >= 16 * LastingScenario.unit { lastBacklog = cluster.now }
        expect(keyspace.unflushedBytes, within: 64, "unflushed records", member)
        let held = Int(running.replica.status.last.rawValue) - Int(running.replica.status.first.rawValue)
        expect(held * LastingScenario.valueSize, within: 64 + 96, "entries in memory", member)
    }

    /// Has to be called ten times a second.
    mutating func look() {
        revisions.append(cluster.referee.model.revision)
        for member in cluster.members {
            guard let running = member.running else { continue }
            checkWAL(of: member, running)
            checkPauses(of: member, running)
        }
    }

    /// At the end of the load the clients must be as fast as without the victim, if the others are a quorum
    /// or if only archives or snapshots lag. Leaders must not have changed more often than that takes.
    func checkProgress() {
        let lately = (revisions.last ?? 0) - (revisions.suffix(50).first ?? 0)
        let isSlowed =
            scenario.victims == .all && scenario.bottleneck == .disk || scenario.bottleneck == .thinDisk

        cluster.referee.expect(
            lately >= (isSlowed ? 2 : 400), "only \(lately) writes are made in five seconds")
        cluster.referee.expect(cluster.referee.elections <= 4, "the leadership goes back and forth")
    }

    /// The WAL has what was applied since the checkpoint before the last, and what is not applied. A snapshot
    /// file is given up before it holds more back than its own size and 128 units.
    private mutating func checkWAL(of member: Member, _ running: Running) {
        if !running.claims.indexes.isEmpty { lastClaim[member.place] = cluster.now }
        guard scenario.bottleneck != .absence, cluster.now - (lastClaim[member.place] ?? .start) > 500_000
        else { return }
        let segments = member.disk.files(in: member.directory.wal).count { $0.hasSuffix(".wal") }
        let store = recordsPeak * LastingScenario.valueSize / LastingScenario.unit
        archivePeak = max(archivePeak, (running.archive?.timeline.size ?? 0) / LastingScenario.unit)
        let bound = 512 + 128 + store + 96 + 2 * 64 + archivePeak
        expect(segments * Int(cluster.scenario.segmentSize), within: bound, "WAL", member)
    }

    private mutating func checkPauses(of member: Member, _ running: Running) {
        let keyspace = running.keyspace
        let waiting = keyspace.unflushedBytes

        let isBehind =
            waiting >= 16 * LastingScenario.unit || keyspace.deletedRevision < keyspace.compactedRevision

        if isBehind || running.published + 16 < running.replica.status.committed { lastBacklog = cluster.now }
        let isSlowed = running.loop.scheduler.isLogPaused
        if isSlowed { cluster.count(.writesAreSlowed) }
        cluster.referee.expect(
            (isBehind || running.links.backlogs.awaited == nil)
                && (!isSlowed || cluster.now - lastBacklog < 3_500_000),
            "member \(member.place) holds writes back while nothing is behind")
    }

    private func expect(_ bytes: Int, within bound: Int, _ what: String, _ member: Member) {
        let units = bytes / LastingScenario.unit
        cluster.referee.expect(
            units <= bound + Self.overshoot,
            "member \(member.place) has \(units) KiB of \(what), beyond \(bound)")
    }
}
