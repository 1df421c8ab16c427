import Invariants
import Scheduling

/// Gives the watchers of one event loop their events. It reads the log of revisions with cursors.
///
/// It belongs to one event loop and needs no lock. `advance` is called when a new revision became visible (a
/// hub without watchers need not be told, `Keyspace.hubsToTell`), when a stream has room again, and again as
/// long as it answers true. It does a bounded piece of work:
/// 1. Synced watchers share one cursor, `nextRevision`: the log is walked once for all of them.
/// 2. Lagging watchers have cursors of their own. They share a `Sweep` upward from the lowest one. They also
///    take turns, which are shared fairly between clients, so that none depends on the pace of the others.
/// No events are buffered for a watcher whose stream is full. Only its place in the log is kept.
///
/// A revision is heavy if it is too much work for one call, because of its size or of its many watchers.
/// Synced watchers that it concerns become lagging (`Unsyncing`), so that the others go on. The sweep finds
/// out where in it the events of each member are (`Survey`), and each then reads those in portions
/// (`HeavyRead`).
///
/// A synced watcher also becomes lagging when its previous pair is not in memory. Lagging watchers that lack
/// records wait for the disk aside (`TurnsAtDisk`).
///
/// Invariants: every watcher sees each revision from its first on once and in order; all events of one
/// revision for a watcher are delivered together, or as the parts of one delivery; a synced watcher has seen
/// everything below `max(nextRevision, its first revision)`; `index` has exactly the synced watchers; a
/// lagging watcher has exactly one turn, in `turns` or `atDisk`.
package final class WatchHub {
    /// Limits of one call of `advance`, for each of its two steps.
    package struct Budget: Sendable {
        /// For lagging watchers.
        package var revisions: Int64 = 1000
        /// More than the writes of one pass, or all events would fall behind a client that writes much.
        package var syncedRevisions: Int64 = 16_000
        /// The work (`Cost`) after which no further revision is begun: some 2 ms.
        package var bytes: Int
        /// The work beyond which a revision is heavy.
        package var revisionBytes: Int
        package init(_ limits: ServingLimits = ServingLimits()) {
            (bytes, revisionBytes) = (limits.passCost, 2 * limits.passCost)
        }
    }

    /// Whether watchers of this `WatchOptions.lane` wait for turns.
    package func isCatchingUp(_ lane: Lane) -> Bool { turns.contains(lane) }

    let limits: ServingLimits
    let reader: KeyspaceReader
    var watchers: [Watcher?] = []
    /// By slot, like `watchers`.
    var details: [WatcherDetails?] = []
    /// By slot, like `watchers`; empty between scans.
    var pending: [PendingEvents] = []
    private var freeSlots: [Int] = []
    private var generation: UInt64 = 0
    var index = WatcherIndex()
    /// The first revision synced watchers have not seen.
    package internal(set) var nextRevision: Int64 = 0 {
        didSet { moveFloor() }
    }
    /// The first revision whose events are being delivered to the synced watchers, which may refuse them.
    var delivering = Int64.max {
        didSet { moveFloor() }
    }
    /// Nil while there is no watcher.
    private(set) var floor: WatchFloor?
    /// How many watchers have each `keptFrom`.
    private var keptCounts: [Int64: Int] = [:]
    private(set) var lowestKept = Int64.max
    private let number: Int
    private(set) var syncedCount = 0
    /// The lagging watchers, and some that have ceased to lag.
    var turns = FairQueue<WatcherID>()
    var sweep = Sweep()
    /// The streams whose watchers were all up to date at a progress request, and still are.
    private var currentStreams: Set<UInt64> = []
    var unsyncing: Unsyncing?
    var survey: Survey?
    /// By slot, for the watchers whose next revision is heavy.
    var heavyReads: [Int: HeavyRead] = [:]
    /// The large event that a heavy read read last, for other watchers of its key.
    var lastLargeEvent: (revision: Revision, hasPrevious: Bool, events: WatchEvents)?
    var deliveries: [Delivery] = []
    /// What kept a scan from reading the pair that a change replaced.
    var failedRead: MVCCError?
    /// How many such pairs the scan has not found in memory, and the revision that lacked the first. It goes
    /// on for a while, so that they are read side by side.
    var missingPairs: (count: Int, first: Int64)?
    /// Set if one of them is damaged. It then counts as missing, so that only its watchers are concerned.
    var damagedPair: MVCCError?
    /// The watchers that want those pairs, each with the last revision at which the scan has looked for one.
    var lackingPairs: [WatcherID: Int64] = [:]
    /// The synced watchers wait together only for the newest records, of which nobody knows the keys yet.
    var syncedWait = DiskWait()
    var atDisk: [TurnsAtDisk] = []
    var slotsOfKey: [Int] = []
    /// The work of the present step so far (`Cost`).
    var work = 0

    /// Events of one watcher, found in a scan and not yet delivered.
    struct Delivery {
        var watcher: WatcherID
        /// The first revision among the events.
        var from: Int64
        /// For the response header.
        var revision: Int64
        var events: WatchEvents
    }

    /// `reader` is the loop's own, and so is the number, below 64 (`Keyspace.hubsToTell`).
    package init(reader: KeyspaceReader, number: Int, limits: ServingLimits = ServingLimits()) {
        self.limits = limits
        self.reader = reader
        self.number = number
    }

    deinit { leave() }

    /// Begins to follow the log, for a first watcher.
    private func join() {
        let floor = reader.makeFloor(hub: number)
        nextRevision = floor.revision
        self.floor = floor
    }

    /// Stops when the last watcher is gone.
    private func leave() {
        guard let floor = floor.take() else { return }
        reader.remove(floor, hub: number)
        cancelDiskReads()
        (turns, sweep) = (FairQueue(), Sweep())
        unsyncing = nil
        survey = nil
        lastLargeEvent = nil
    }

    package var count: Int { watchers.count - freeSlots.count }

    /// Whether a watcher has got some parts of a heavy revision, and not the rest.
    package var isSendingParts: Bool { !heavyReads.isEmpty && heavyReads.values.contains { $0.hasBegun } }
    /// Whether one has got only the beginning of an event.
    package var isSendingSlices: Bool { !heavyReads.isEmpty && heavyReads.values.contains { $0.sliced > 0 } }

    /// Watchers behind the current revision, those whose stream is full included.
    package var laggingCount: Int { count - syncedCount }

    /// Adds a watcher, and says what the store's revision is, for the answer to the client; a start
    /// revision of 0 means the one after it. A start below the compacted revision is found out by the
    /// next `advance`, so that "created" can leave first.
    package func create(_ options: WatchOptions) -> (watcher: WatcherID, current: Int64) {
        invariant(
            options.startRevision >= 0,
            "A watcher was made with the negative start revision \(options.startRevision).")
        // The floor is set first, so that all records after the revision that is returned are kept for the
        // watcher.
        if floor == nil { join() }
        let current = reader.currentRevision
        let first = options.startRevision == 0 ? current + 1 : options.startRevision
        let slot = freeSlots.popLast() ?? watchers.count
        if slot == watchers.count {
            watchers.append(nil)
            details.append(nil)
            pending.append(PendingEvents())
        }
        generation += 1
        let id = WatcherID(slot: slot, generation: generation)
        watchers[slot] = Watcher(
            id: id, options: options, progress: .blocked(next: first), firstRevision: first)
        details[slot] = WatcherDetails(
            range: options.range, stream: options.stream, lane: options.lane, isAwaited: options.isAwaited)
        currentStreams.remove(options.stream)
        follow(slot, from: first)
        return (id, current)
    }

    /// Nil for a watcher that has ended.
    package func range(of id: WatcherID) -> KeyRange? { live(id) == nil ? nil : details[id.slot]?.range }

    /// Removes a watcher; nothing is delivered to it afterwards. Unknown ids are passed over.
    package func cancel(_ id: WatcherID) {
        guard live(id) != nil else { return }
        leaveIndex(id.slot)
        release(id.slot)
        heavyReads[id.slot] = nil
        watchers[id.slot] = nil
        details[id.slot] = nil
        freeSlots.append(id.slot)
        if count == 0 { leave() }
    }

    /// The stream of a watcher has room again.
    package func resume(_ id: WatcherID) {
        guard let watcher = live(id), case .blocked(let next) = watcher.progress else { return }
        follow(id.slot, from: next)
    }

    /// Whether a pressing compaction waits for what is kept for a watcher.
    package func isPressed(_ id: WatcherID) -> Bool {
        guard live(id) != nil, let revision = details[id.slot]?.keptFrom else { return false }
        return revision <= reader.keyspace.pressingRevision
    }

    /// Lets compactions delete what a watcher has still to get of a delivery in parts. It is for one whose
    /// client has not read for long.
    package func stopKeeping(for id: WatcherID) {
        if live(id) != nil { release(id.slot) }
    }

    /// Whether a compaction waits for watchers that have fallen behind, and whether that one is pressing.
    package var delaysCompaction: (any: Bool, pressing: Bool) {
        guard lowestKept < .max else { return (false, false) }
        return (lowestKept <= reader.compactedRevision, lowestKept <= reader.keyspace.pressingRevision)
    }

    /// Lets the compactions so far pass the watchers that have fallen behind, except in a delivery in parts.
    package func stopWaiting() {
        let compacted = reader.compactedRevision
        for slot in details.indices where details[slot]?.keptFrom ?? .max <= compacted {
            details[slot]?.hasKeptUp = false
            if case .blocked(let next)? = watchers[slot]?.progress { block(slot, at: next) }
        }
    }

    /// Lets a watcher that is not synced go on with the revision `next`.
    func follow(_ slot: Int, from next: Int64) {
        guard let details = details[slot] else { return }
        guard next >= unsyncing.map({ $0.through + 1 }) ?? nextRevision else { return lag(slot, from: next) }
        release(slot)
        leaveIndex(slot)
        if !heavyReads.isEmpty { heavyReads[slot] = nil }
        self.details[slot]?.hasKeptUp = details.isAwaited
        watchers[slot]?.progress = .synced
        index.insert(slot, details.range)
        syncedCount += 1
    }

    /// Lets a watcher read on by itself. It gets a turn unless it has one.
    func lag(_ slot: Int, from next: Int64) {
        guard let id = watchers[slot]?.id, let lane = details[slot]?.lane else { return }
        leaveIndex(slot)
        watchers[slot]?.progress = .lagging(next: next)
        if details[slot]?.hasTurn == false { turns.append(id, to: lane) }
        details[slot]?.hasTurn = true
        offerToSweep(id, from: next)
    }

    /// The first revision that a watcher lacks; nil if it is synced or blocked.
    func laggingCursor(of slot: Int) -> Int64? {
        switch watchers[slot]?.progress {
        case .lagging(let next): next
        case .sweeping(let next): max(next, sweep.cursor)
        default: nil
        }
    }

    /// Lets a watcher wait for `resume`. It holds a compaction back only if it has kept up so far, or in the
    /// middle of a delivery.
    func block(_ slot: Int, at next: Int64) {
        if details[slot]?.hasKeptUp != true {
            if heavyReads[slot]?.hasBegun != true { release(slot) }
        } else if watchers[slot]?.progress == .synced {
            keep(slot, from: next)
        }
        leaveIndex(slot)
        watchers[slot]?.progress = .blocked(next: next)
    }

    private func moveFloor() { floor?.move(to: min(nextRevision, lowestKept, delivering)) }

    /// Has to precede each change of a watcher's progress.
    private func leaveIndex(_ slot: Int) {
        guard let details = details[slot] else { return }
        if case .sweeping = watchers[slot]?.progress { return sweep.remove(slot, details) }
        guard watchers[slot]?.progress == .synced else { return }
        index.remove(slot, details.range)
        currentStreams.remove(details.stream)
        syncedCount -= 1
    }

    /// Keeps later compactions from deleting what a watcher needs from `revision` on, until `release`.
    func keep(_ slot: Int, from revision: Int64) {
        guard !isKept(slot) else { return }
        details[slot]?.keptFrom = revision
        keptCounts[revision, default: 0] += 1
        lowestKept = min(lowestKept, revision)
        moveFloor()
    }

    func isKept(_ slot: Int) -> Bool { details[slot]?.keptFrom != nil }

    func release(_ slot: Int) {
        guard let revision = details[slot]?.keptFrom.take() else { return }
        keptCounts[revision, default: 0] -= 1
        guard keptCounts[revision] == 0 else { return }
        keptCounts[revision] = nil
        if revision == lowestKept { lowestKept = keptCounts.keys.min() ?? .max }
        moveFloor()
    }

    /// The revision up to which all these watchers have seen everything, for the answer to a progress
    /// request; nil when one is behind or waits for a revision of the future, or there is none.
    ///
    /// If they are all those of `stream`, the next request looks at none of them unless one has changed.
    package func progressRevision(_ ids: some Sequence<WatcherID>, of stream: UInt64? = nil) -> Int64? {
        if let stream, isKnownToBeCurrent(stream) { return nextRevision - 1 }
        var count = 0
        for id in ids {
            guard let watcher = live(id) else { continue }
            guard isCurrent(watcher) else { return nil }
            count += 1
        }
        if let stream, count > 0 { currentStreams.insert(stream) }
        return count == 0 ? nil : nextRevision - 1
    }

    package func isKnownToBeCurrent(_ stream: UInt64) -> Bool { currentStreams.contains(stream) }

    /// The revision for a periodic progress response of one watcher (`notifiesProgress`): nil when it is
    /// behind, or had events since the last call. Called once per progress interval.
    package func idleRevision(_ id: WatcherID) -> Int64? {
        guard let watcher = live(id), watcher.notifiesProgress else { return nil }
        defer { watchers[id.slot]?.isIdle = true }
        return watcher.isIdle && isCurrent(watcher) ? nextRevision - 1 : nil
    }

    /// Goes on after the state was replaced by a later one (`Keyspace.replace`): synced watchers that want
    /// revisions from before read on by themselves, or are ended when those are compacted.
    func rejoin(_ floor: WatchFloor) {
        let start = reader.rejoin(floor)
        unsyncing = nil
        cancelDiskReads()
        (sweep.isEnding, survey) = (true, nil)
        for slot in watchers.indices {
            release(slot)
            guard let watcher = watchers[slot], watcher.progress == .synced else { continue }
            let next = max(nextRevision, watcher.firstRevision)
            if next < start { lag(slot, from: next) }
        }
        nextRevision = max(nextRevision, start)
    }

    func live(_ id: WatcherID) -> Watcher? {
        guard watchers.indices.contains(id.slot), let watcher = watchers[id.slot], watcher.id == id else {
            return nil
        }
        return watcher
    }

    /// etcd compares with the start revision as asked for, and 0 ("from now") is never in the future.
    private func isCurrent(_ watcher: Watcher) -> Bool {
        let isFuture = watcher.startRevision > nextRevision - 1
        return watcher.progress == .synced && !isFuture && watcher.firstRevision <= nextRevision
    }
}

/// The steps of a walk over the log.
extension Cost {
    static let record = 256
    static let encoding = 256
    static let previousPair = 2048
    static let lookAtWatcher = 32
    static let event = 96
}
