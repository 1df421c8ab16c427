import Backend
import Invariants
import Journal
import Logging
import Net
import Raft
import Recovery
import Replication
import RunningMember
import Services
import Store
import Telemetry

/// Starts a member by the daemon's recovery of a data directory.
extension Member {
    /// The checkers judge what a member does, not what it says.
    static let logger = Logger(label: "member") { _ in SwiftLogNoOpLogHandler() }
    static let metrics = ServerMetrics(MetricsRegistry(), methods: [], extensive: false)

    /// Starts the member. Returns false when that has to be tried again, mostly because its disk failed.
    func start() -> Bool {
        invariant(running == nil && !isRetired, "A member was started that is running or was removed.")
        boots += 1
        limitVolume()
        do {
            guard let recovery = try startOrWait() else { return true }
            if !wasDamaged { try verifySnapshotFiles() }
            let booted = try recoverOrHeal(recovery)
            isHealing = booted.isHealing
            if booted.environment.hasCompressedValues { cluster.count(.compressedDatabaseIsOpened) }
            // A member that was removed is forced under a new id.
            if isForced, cluster.scenario.isDrill { id = booted.metadata.memberID }
            let settings = settings(lastSnapshot: booted.lastSnapshot)
            disk.arm(.none)
            let running = try Running(self, booted, settings)
            self.running = running
            writeArchive(running)
            try begin(running)
            return true
        } catch BootError.disk(let error) where disk.hasFailed {
            cluster.note("member \(place) fails to start: \(error)")
            disk = disk.afterCrash(seed: chance.next())
        } catch BootError.disk(let error) where error.isOutOfSpace && disk.hasRunFull {
            cluster.note("member \(place) has no space to start: \(error)")
            (disk, enlargements) = (disk.afterExit(), enlargements + 1)
        } catch BootError.removed where cluster.referee.model.members[id] == nil {
            cluster.note("member \(place) does not start, because it was removed")
            (isRetired, lastAdvice) = (true, BootError.removed(directory).advice)
        } catch BootError.lost(let loss, _) where healingStart != nil || (wasDamaged && !isSuspect) {
            cluster.note("member \(place) cannot heal yet: \(loss.text)")
        } catch let error as BootError where isSuspect {
            lastAdvice = error.advice
            refuse("\(error)")
        } catch {
            cluster.referee.fail("member \(place) cannot start: \(error)")
        }
        return false
    }

    /// No crash leaves a damaged file under the name of a snapshot. The recovery would pass over one.
    private func verifySnapshotFiles() throws(JournalError) {
        for file in try snapshots.snapshots() {
            var reader = try SnapshotReader(path: snapshots.path(of: file), disk: disk)
            try reader.verify()
        }
    }

    var recovery: DirectoryRecovery {
        var recovery = DirectoryRecovery(directory: directory, disk: disk, logger: Member.logger) {
            [self] () throws(BootError) in
            let reports = PeerReports(probeOnce(cluster.members.map(\.url), as: id), for: nil)
            guard isAutomatic || reports.witness(toRunOf: id) == nil else {
                throw .cluster("member \(id.hex) has already been bootstrapped")
            }
            return Newcomer(
                localID: id, clusterID: cluster.id,
                start: isFounder ? .bootstrap(cluster.founders) : .join,
                members: [])
        }
        recovery.isFounder = isFounder
        if isForced { recovery.force(peerURLs: [url]) }
        recovery.appliedMax = cluster.scenario.replica.catchUpEntries
        recovery.logOptions = LogOptions(segmentSize: cluster.scenario.segmentSize, preparation: .onTheSpot)
        recovery.logOptions.marksSyncs = true
        recovery.limits = Volume.Limits(
            snapshotsMax: cluster.scenario.snapshotsMax, walsMax: cluster.scenario.walsMax)
        recovery.skipsOldSegments = true
        recovery.databaseOptions.isSynced = false
        recovery.databaseOptions.mapSize = 1 << 30
        if isCompressing {
            // Compressed, all entries of such a run would fit the WAL, and nobody would need a snapshot.
            let mustOutgrowLog = cluster.scenario.lasting?.bottleneck.needsSnapshot == true
            recovery.logOptions.compressedSizeMin = mustOutgrowLog ? nil : 64
            recovery.databaseOptions.compression = ValueCompression(sizeMin: 32)
        }
        return recovery
    }

    /// --storage-compression, which is drawn for each member and each start.
    private var isCompressing: Bool {
        let seed = cluster.scenario.compressionSeed ?? cluster.scenario.seed
        var chance = Chance(seed: seed &* 1_000_003 &+ UInt64(boots << 8 | place))
        return chance.happens(800)
    }

    private func settings(lastSnapshot: LogIndex) -> MemberSettings {
        let scenario = cluster.scenario
        let node = Node.Settings(
            id: id, electionTicks: scenario.electionTicks, isPreVoting: scenario.isPreVoting,
            quietTicks: 2, seed: chance.next(), limits: scenario.node)
        let replica = Replica.Settings(
            node: node, snapshotCount: chance.pick(scenario.snapshotCounts), lastSnapshot: lastSnapshot,
            limits: scenario.replica, requestID: RequestIDs.id(in:))
        var settings = MemberSettings(
            replica: replica, heartbeatInterval: .microseconds(scenario.tick),
            electionTimeout: .microseconds(scenario.electionTimeout),
            leaderPriority: scenario.priority(of: place))
        settings.requestTimeout = min(
            cluster.serving.limits.requestTimeout, .microseconds(scenario.callTimeout / 6))
        (settings.flushing, settings.compactionPause) = (
            scenario.flushPolicy, .microseconds(scenario.flushInterval / 2)
        )
        return settings
    }

    /// The program may be swapped at every start. The members that run learn of each other at once.
    private func chooseProgram(_ running: Running) {
        let share = cluster.scenario.etcdPermille
        guard share > 0 else { return }
        etcdVersion = chance.happens(share) ? ClusterVersion(major: 3, minor: 5) : nil
        for other in cluster.members where other !== self {
            guard let theirs = other.running else { continue }
            other.tell(.met(id, etcd: etcdVersion), theirs)
            tell(.met(other.id, etcd: other.etcdVersion), running)
        }
    }

    private func begin(_ running: Running) throws {
        let boot = running.boot
        tokensLost = cluster.now
        compare(running)
        if let verdict = StartChecker.verdict(on: self, running) { cluster.referee.fail(verdict) }
        chooseProgram(running)
        watchVolume(running)
        plan(.tick(boot), in: chance.between(0, tickInterval))
        try running.assembly.start(on: SimulatedRunner(member: self, running: running))
        observe(running)
    }

    /// Its last start may have been a forced one too. The operator then removes the mark, as the log advises.
    func addForceFlag() {
        isForced = true
        guard directory.wasForced(on: disk) else { return }
        try? disk.remove(directory.forceMark)
        try? disk.syncDirectory(directory.member)
    }
}
