import Journal
import Net
import Pacing
import Raft
import Recovery
import Replication
import Store

/// One member of a run: its disk and its database, which remain when it is down, and everything else while it
/// runs.
final class Member {
    let place: Int
    /// It changes when the member is replaced after the loss of its volume.
    var id: MemberID
    /// The id with which it bootstraps the present cluster; nil if it was added later.
    var bootstrapID: MemberID?
    unowned let cluster: Cluster
    var chance: Chance
    /// The log and the snapshot files.
    var disk = SimulatedDisk()
    /// How often the operator has doubled the size of that disk.
    var enlargements = 0
    /// The free bytes that its volume reports in a `DamageDrill`, whatever it holds.
    var reportedRoom: UInt64?
    /// True while its pacer is told of a heavy load, under which it leaves snapshot files out.
    var isOverloaded = false
    /// Whether one step of the disk was made to find no space, as if another program had filled it.
    var wasDeniedSpace = false
    /// The database is a real file without syncs, so a crash leaves the last commit, as a synced one would.
    let directory: DataDirectory
    var running: Running?
    var boots = 0
    /// The version of etcd that the member plays since its last start; nil for this server.
    var etcdVersion: ClusterVersion?
    /// Whether the member has founded the cluster, or was added later.
    var isFounder: Bool
    /// Added to the cluster, or about to be, and not started yet.
    var isWaiting = false
    /// True while the chase of leaders or the administrator keeps the member down.
    var isHeld = false
    /// True when the operator has removed the machine.
    var isRetired = false
    /// True when the disk is lost, with the votes and entries on it. The member never starts again.
    var isLost = false
    /// True when another member has its machine.
    var isReplaced = false
    /// True once one of its files was damaged.
    var wasDamaged = false
    /// True once a `DamageDrill` has damaged its database.
    var hasFlippedBit = false
    /// True from a damage until the member runs and is whole.
    var isHealing = false { didSet { if oldValue { lastHealing = cluster.now } } }
    /// When its last healing ended.
    private(set) var lastHealing = Moment.start
    /// True while it is started with --force-new-cluster.
    var isForced = false
    /// True while it is started with --initial-cluster-state=auto.
    var isAutomatic = false
    /// Set while it has no data, and asks the others.
    var waiting: Waiting?
    /// Set while it has lost a part of its state, and waits for a peer to heal from.
    var healingStart: HealingStart?
    /// True while it has acknowledged writes that the cluster has lost.
    var holdsLastCopy = false
    /// True while it has its data from before a restore of the others, or from another backup.
    var isLeftOut = false
    /// The received snapshot before whose installation its power was cut.
    var interruptedSnapshot: LogIndex?
    /// What it told its peers when it last ran.
    var lastHistory: History?
    /// True if it has followed a leader of the present cluster with a volume that is lost now.
    var hasForgottenLeader = false
    /// Why it has refused to start. It stays down until the administrator acts.
    var refusal: String?
    /// What it has advised when it exited.
    var lastAdvice: Advice?
    var mayStart: Bool { !isRetired && !isWaiting && !isHeld && !isLost && refusal == nil }
    var isSuspect: Bool { cluster.scenario.isDrill || cluster.referee.suspects.contains(id) }
    /// Whether it is whole, and has applied a request that it has made since its start.
    var isServing: Bool {
        running?.isReady == true && !isHealing && running?.membership.localRole != .comingVoter
    }

    /// The time until which the disk is slow.
    var slowUntil = Moment.start
    /// The time until which a kind of work neither ends nor fails.
    var hangs: [Impediment: Moment] = [:] {
        didSet { disturb(until: hangs[.expiry] ?? .start) }
    }
    /// The time until which the process is paused, as by SIGSTOP. Its events wait meanwhile.
    var pausedUntil = Moment.start {
        didSet { disturb(until: pausedUntil) }
    }
    /// The last time at which its event loop stands still, or a snapshot has replaced its state.
    private(set) var disturbedUntil = Moment.start
    /// When it has last forgotten all tokens, by a start or a snapshot.
    var tokensLost = Moment.start
    /// The number of the machine in the peer URLs. A member that replaces another one has the same number.
    let address: Int
    /// By how much the clock runs faster than real time, in millionths.
    let skew: Int64
    let clockOffset: UInt64
    /// By how many microseconds the time of day is ahead. Only the archive reads that.
    var timeError: Int64 = 0
    /// The last pass of its event loop in which it knew that it had no majority.
    var lastCutOff = Moment.start

    /// The time at which the clock begins after a reboot. It is far from 0, so that a wrong calculation is
    /// noticed.
    private static let clockOrigin: UInt64 = 1_000_000_000_000

    init(place: Int, address: Int, cluster: Cluster, isFounder: Bool, chance: Chance) throws {
        self.place = place
        self.address = address
        self.cluster = cluster
        self.isFounder = isFounder
        self.chance = chance
        id = Member.id(of: place)
        directory = DataDirectory(
            root: "", wal: cluster.administrator == nil ? "" : Member.logMount + "/wal",
            database: cluster.directory.path + "/\(place)/db")
        let permille = Int64(cluster.scenario.skewPermille)
        skew = permille == 0 ? 0 : Int64(self.chance.between(0, UInt64(2000 * permille))) - 1000 * permille
        clockOffset = self.chance.between(0, 1_000_000_000)
        try makeFolders()
    }

    /// Ids differ in their low 16 bits, which request ids carry. The upper half comes of a ticket.
    static func id(of place: Int) -> MemberID { MemberID(UInt64(0x1001 * (place + 1))) }
    static func place(of id: MemberID) -> Int { Int((id.rawValue & 0xffff_ffff) / 0x1001) - 1 }

    /// Microseconds on the member's clock.
    func clock(at moment: Moment) -> UInt64 {
        let drift = Int64(moment.microseconds) * skew / 1_000_000
        let origin = cluster.ageing.map { Ageing.clockOrigin + $0.jump } ?? Member.clockOrigin + clockOffset
        return origin + UInt64(Int64(moment.microseconds) + drift)
    }

    /// Microseconds since 1970. A run begins a year after the clock of a `RevisionBump` does.
    var timeOfDay: Int64 {
        RevisionBump.epoch + 365 * 86_400_000_000 + Int64(cluster.now.microseconds) + timeError
    }

    /// The time that the workers are told.
    var now: MonotonicTime { MonotonicTime(nanoseconds: Int64(clock(at: cluster.now)) * 1000) }

    var snapshots: SnapshotDirectory {
        var snapshots = SnapshotDirectory(directory.snapshots, disk: disk)
        // The states are small, and so must parts be for there to be any.
        let sizeMin = Int(cluster.scenario.segmentSize) / 16
        snapshots.partSizes = sizeMin...4 * sizeMin
        return snapshots
    }

    /// The time at which this kind of work goes on, or nil if it does not hang.
    func endOfHang(_ work: Impediment) -> Moment? { hangs[work].flatMap { cluster.now < $0 ? $0 : nil } }

    func disturb(until moment: Moment) { disturbedUntil = max(disturbedUntil, moment) }

    /// The real time of one tick of the member's clock.
    var tickInterval: UInt64 { UInt64(Int64(cluster.scenario.tick) * (1_000_000 - skew) / 1_000_000) }

    /// How long the disk takes for a write of the log. The pacer is told at once.
    func syncTime() -> UInt64 {
        let slow = cluster.now < slowUntil ? chance.between(20_000, 600_000) : 0
        let time = slow + chance.skewed(20, cluster.scenario.syncTime)
        disk.pacer?.walSynced(bytes: cluster.scenario.pacing.unit / 256, in: .microseconds(time))
        return time
    }

    /// What the member has in memory, if `boot` is its present start. Events of earlier starts are ignored.
    func lives(_ boot: BootID) -> Running? {
        guard let running, running.boot == boot else { return nil }
        return running
    }

    /// Adds an event for this start.
    func plan(_ event: Event, in delay: UInt64) { cluster.queue.add(event, at: cluster.now + delay) }
}
