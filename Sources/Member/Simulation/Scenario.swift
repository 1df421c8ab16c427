import Pacing
import Raft
import Replication

/// The parameters of a run, drawn from its seed: the number of members and clients, the number of faults, and
/// the limits.
///
/// Limits that are reached only after hours in production are small in most runs, each by chance, so that
/// every path is taken often (FoundationDB's buggify). Times are in microseconds.
struct Scenario {
    let seed: UInt64
    var voters: Int
    var clients: Int
    var watchers: Int
    var keys: Int
    /// The largest number of members in a run, with the removed ones.
    var membersMax = 9

    // Time.
    var tick: UInt64 = 100_000
    var electionTicks: UInt64 = 10
    /// The two above and `latency` are drawn from the range of etcd's tuning guide.
    var isTuned = false
    /// The time after which a client gives a call up.
    var callTimeout: UInt64 = 3_000_000
    var wildTime: UInt64
    /// This is long enough for many failed elections. Without pre-vote, members that lack entries and
    /// campaign first reset the timeouts of the others again and again (10 s have been seen).
    var calmTime: UInt64 = 20_000_000
    /// The longest time between two calls of a client.
    var thinkTime: UInt64
    /// The largest deviation of the members' clocks.
    var skewPermille: UInt64 = 0

    // Network.
    /// Messages of one link arrive in the order in which they were sent, as over the streams of peers.
    var isOrdered: Bool
    var lossPermille: Int
    var duplicatePermille: Int
    /// The time that every message takes besides its delay, in the calm too.
    var latency: UInt64 = 0
    /// The members are tens of milliseconds apart, and all else is quick (`DelayChecker`).
    var isDistant = false
    var delayMin: UInt64 = 100
    var delayMax: UInt64
    /// The share of messages that are delayed by up to `lateMax` more.
    var latePermille: Int
    var lateMax: UInt64 = 400_000

    // Disk and threads.
    var syncTime: UInt64
    var applyTime: UInt64
    /// The time that a turn of the replica takes. Events that come meanwhile wait for the next one.
    var turnTime: UInt64
    /// How often a guest finds a worker taken. With 1000 every worker stays on its own thread.
    var takenPermille: Int { [0, 100, 1000, 500, 20][Int(seed % 5)] }
    var flushInterval: UInt64
    /// The longest time for writing a snapshot file, and for sending one to another member.
    var snapshotTime: UInt64
    var streamTime: UInt64
    var segmentSize: UInt64
    var blockedWatchPermille: Int

    // Faults: the mean number of each kind in a run.
    var tormentInterval: UInt64
    var torments: [Torment]
    /// A member crashes right after it has granted a vote or asked for one, acknowledged an append, or sent
    /// entries to one of its followers.
    var crashAfterVotePermille: Int
    var crashAfterAcceptPermille: Int
    var crashAfterAppendPermille: Int
    /// Leaders are taken down in the order of figure 8 of the Raft paper, and there are few other faults.
    var chasesLeaders = false
    /// In the calm the leader's disk, its apply worker or its search for expired leases hangs for a while.
    var hangsLeader: Bool
    /// The longest time between two actions of the operator; 0: there is no operator.
    var changeInterval: UInt64
    /// The share of restarts in these actions.
    var restartPermille: Int
    /// There are no faults, only the actions of the operator.
    var isOrderly = false
    /// Most of the load comes from careless clients, and all thresholds of the services are small.
    var isCrowded = false
    var isPreVoting: Bool
    /// The share of starts after which a member plays etcd: it takes and sends only etcd's form of snapshot.
    var etcdPermille = 0
    /// The longest time between two damages of stored files; 0: there are none.
    var damageInterval: UInt64 = 0
    /// Towards the end of the faults, any number of members may be damaged at once.
    var damagesMajority = false
    var incidents: [Incident] = []
    var lasting: LastingScenario?
    var liveness: LivenessScenario?
    var isDrill = false
    /// Draws --storage-compression in place of `seed`, which all drills share.
    var compressionSeed: UInt64?
    /// Whether `Ageing` takes the place of the faults.
    var isOld = false

    // Limits of the members.
    /// Each start of a member takes one of these, because flags may differ between members and between
    /// starts.
    var snapshotCounts: [UInt64]
    var node = Node.Limits()
    var replica = Replica.Limits()
    var pacing = PacingLimits()
    var snapshotsMax = 2
    var walsMax = 2
    var archiveSizeMax: UInt64?

    var electionTimeout: UInt64 { tick * electionTicks }
    /// Whether members have --leader-priority and --shutdown-quorum-timeout.
    var isCourteous: Bool { liveness?.isCourteous ?? (seed % 8 == 2 && !isTuned && !chasesLeaders) }
    var minimumTTL: Int64 { 2 }
    var ttlMax: Int64 { 9 }
    /// The number of batches that a member applies between two checks of its whole state.
    var appliesPerCompare: Int { 64 }

    init(seed: UInt64) {
        self.seed = seed
        var chance = Chance(seed: seed)
        voters = chance.pick([1, 3, 3, 3, 3, 5])
        clients = 2 + chance.below(7)
        watchers = 1 + chance.below(4)
        keys = 3 + chance.below(20)
        wildTime = chance.between(8, 20) * 1_000_000
        thinkTime = chance.pick([2_000, 10_000, 40_000])
        skewPermille = chance.pick([0, 5, 20])
        isOrdered = chance.happens(600)
        lossPermille = chance.pick([0, 5, 20, 100])
        duplicatePermille = chance.pick([0, 10, 50])
        delayMax = chance.pick([500, 2_000, 20_000])
        latePermille = chance.pick([0, 5, 50])
        syncTime = chance.pick([100, 1_000, 10_000])
        applyTime = chance.pick([10, 200, 5_000])
        turnTime = chance.pick([0, 100, 3_000])
        flushInterval = chance.pick([20_000, 100_000, 1_000_000])
        snapshotTime = chance.pick([20_000, 200_000, 3_000_000])
        streamTime = chance.pick([100_000, 2_000_000])
        segmentSize = chance.pick([2 << 10, 8 << 10, 64 << 10])
        blockedWatchPermille = chance.pick([0, 100, 500])
        tormentInterval = chance.pick([150_000, 400_000, 1_000_000])
        torments = Torment.allCases.filter { _ in chance.happens(600) }
        crashAfterVotePermille = chance.pick([0, 0, 50, 200])
        crashAfterAcceptPermille = chance.pick([0, 0, 0, 2])
        crashAfterAppendPermille = chance.pick([0, 0, 0, 2])
        changeInterval = chance.pick([0, 0, 300_000, 2_000_000])
        isPreVoting = !chance.happens(200)
        hangsLeader = chance.happens(300)
        restartPermille = chance.pick([0, 200, 600])
        snapshotCounts = chance.pick([[20], [100], [1_000], [20, 1_000], [20, 100_000]])
        if seed % 4 == 3 {
            makeOrderly(&chance)
            drawLimits(&chance)
            drawIncidents(&chance)
        } else if seed % 8 == 6 {
            makeOrderly(&chance)
            makeLasting(&chance)
        } else if seed % 32 == 9 {
            makeOrderly(&chance)
            (isOld, voters, changeInterval, thinkTime) = (true, 3, 0, max(thinkTime, 100_000))
            wildTime = Ageing.firstPart + Ageing.secondPart
        } else if seed % 16 == 1 {
            makeDistant(&chance)
        } else {
            liveness = LivenessScenario(seed: seed)
            drawFaults(&chance)
            if !isTuned, chance.happens(500) { pacing = PacingLimits(unit: 4 << 10) }
        }
    }

    /// The --leader-priority of a member.
    func priority(of place: Int) -> UInt {
        if let count = liveness?.preferredCount { return place < count ? 1 : 0 }
        var chance = Chance(seed: seed << 8 | UInt64(place))
        return isCourteous ? UInt(chance.below(3)) : 0
    }

    private mutating func drawFaults(_ chance: inout Chance) {
        if chance.happens(300) { makeTurbulent(&chance) } else if chance.happens(300) { makeOrderly(&chance) }
        drawLimits(&chance)
        if chasesLeaders { makeChase() } else { etcdPermille = chance.pick([0, 0, 0, 0, 300, 700]) }
        if chance.happens(300) {
            damageInterval = chance.pick([1_000_000, 4_000_000])
            damagesMajority = chance.happens(250)
        }
        if liveness != nil { return allowLiveness() }
        if !isOrderly, !chasesLeaders, damageInterval == 0, chance.happens(250) { makeTuned(&chance) }
        if seed % 4 == 0, !isTuned, !chasesLeaders {
            (isCrowded, keys, thinkTime) = (true, max(keys, 12), max(thinkTime, 300_000))
        }
    }

    /// A run with the daemon's limits and other times. etcd takes election timeouts from five heartbeats to
    /// 50 s. Its tuning guide wants at least ten round trips in one, and at most two heartbeats in a round
    /// trip.
    private mutating func makeTuned(_ chance: inout Chance) {
        isTuned = true
        voters = max(voters, 3)
        tick = chance.pick([5, 10, 30, 100, 500, 2_500, 5_000]) * 1_000
        electionTicks = min(chance.pick([5, 10, 10, 20, 50]), 50_000_000 / tick)
        let roundTrip = min(2 * tick, electionTimeout / 10) / chance.pick([1, 1, 3])
        latency = roundTrip / 2
        syncTime = min(syncTime, tick / 2)
        applyTime = min(applyTime, tick / 2)
        callTimeout = 5_000_000 + 2 * electionTimeout
        wildTime = 2_000_000 + 10 * electionTimeout
        calmTime = 10_000_000 + 60 * electionTimeout
        thinkTime = max(thinkTime, electionTimeout / 4)
        tormentInterval = max(tormentInterval, electionTimeout / 2)
        flushInterval = max(flushInterval, tick)
        changeInterval = 0
        hangsLeader = false
        node = Node.Limits()
        replica = Replica.Limits(tick: .microseconds(tick), requestTimeout: .microseconds(callTimeout))
    }

    /// A run with the usual faults and the daemon's limits.
    private mutating func makeDistant(_ chance: inout Chance) {
        (isDistant, hangsLeader, voters) = (true, false, chance.pick([2, 3, 3, 3, 4, 5]))
        (syncTime, applyTime, turnTime) = (min(syncTime, 1_000), min(applyTime, 200), min(turnTime, 100))
        (thinkTime, etcdPermille) = (100_000, chance.pick([0, 0, 300]))
    }

    /// A run with few requests and many terms, for bugs that only a certain order of leaders shows.
    private mutating func makeTurbulent(_ chance: inout Chance) {
        wildTime = chance.between(40, 80) * 1_000_000
        thinkTime = 200_000
        clients = min(clients, 4)
        tormentInterval = chance.pick([50_000, 150_000, 300_000])
        crashAfterVotePermille = chance.pick([50, 200])
        crashAfterAcceptPermille = chance.pick([0, 5, 20])
        crashAfterAppendPermille = chance.pick([0, 20, 100])
        voters = chance.pick([3, 3, 5])
        electionTicks = chance.pick([3, 5])
        chasesLeaders = chance.happens(200)
    }

    /// A run without faults, with an operator that restarts, adds, promotes, removes and replaces members.
    private mutating func makeOrderly(_ chance: inout Chance) {
        isOrderly = true
        torments = []
        isOrdered = true
        lossPermille = 0
        latePermille = 0
        crashAfterVotePermille = 0
        crashAfterAcceptPermille = 0
        crashAfterAppendPermille = 0
        voters = chance.pick([1, 1, 3, 3])
        changeInterval = chance.pick([1_000_000, 4_000_000])
        restartPermille = chance.pick([300, 600])
    }

    private mutating func makeChase() {
        torments = []
        crashAfterVotePermille = 0
        crashAfterAcceptPermille = 0
        crashAfterAppendPermille = 0
        changeInterval = 0
        // Only then are entries of two terms sent in separate messages.
        node.messageBytesMax = 1
    }

    private mutating func drawLimits(_ chance: inout Chance) {
        if chance.happens(500) { node.messageBytesMax = chance.pick([1, 200, 2_000]) }
        if chance.happens(500) { node.inflightMessagesMax = 1 + chance.below(4) }
        if chance.happens(300) { node.inflightBytesMax = 500 }
        if chance.happens(300) { node.applyingBytesMax = 300 }
        if chance.happens(200) { node.waitingReadsMax = 4 }
        if chance.happens(200) { replica.applyGapMax = 50 }
        if chance.happens(200) { replica.backlogBytesMax = 500 }
        replica.catchUpEntries = chance.pick([5, 50, 5_000])
        replica.compactionStride = chance.pick([1, 10, 1_000])
        if chance.happens(300) { node.unappliedBytesMax = 2_000 }
        replica.snapshotRetryTicks = 10
    }
}

/// The kinds of faults.
enum Torment: CaseIterable {
    /// The process is killed. What it has written remains.
    case kill
    /// The power fails. Unsynced bytes are lost, and writes are torn.
    case powerCut
    /// The power of all members fails at once.
    case powerCutOfAll
    /// A member cannot speak with the others, in both directions.
    case isolate
    /// Two members do not hear each other.
    case cutLink
    /// One member hears the other, but not the other way round.
    case cutOneWay
    /// The cluster falls into two parts.
    case split
    /// All links work again.
    case heal
    /// The disk of the log is slow for a while.
    case slowDisk
    /// The disk of the log does nothing for seconds, without an error.
    case hangDisk
    /// No entry is applied for seconds.
    case hangApply
    /// The event loop, which looks for expired leases, does nothing for seconds.
    case hangExpiry
    /// The power fails, and the database is gone afterwards.
    case loseDatabase
    /// The process is paused for seconds.
    case pause
    /// A write or sync of the log fails, and the member stops.
    case diskFailure
    /// The process is killed while it starts.
    case crashWhileStarting
    case transferLeadership
    /// Connections of clients break.
    case breakConnections
    /// A snapshot is asked for.
    case demandSnapshot
    /// Peers report each other unreachable.
    case reportUnreachable
    /// A member is stopped some seconds before the calm, and comes back only then, under load.
    case stayAway
}
