import Scheduling
import Wire

/// Reads whole revisions of the log, for all synced watchers or for some lagging ones.
extension WatchHub {
    /// Does a limited amount of work, and returns whether there is more. `sink` has received the events
    /// before that. None of them is of a revision above `newest`.
    ///
    /// If the database throws an error, no event is lost: the next call begins where this one did.
    package func advance(
        _ budget: Budget = Budget(), through newest: Int64 = .max, into sink: any WatchSink
    ) throws(MVCCError) -> Bool {
        if !syncedWait.isPending {
            try syncedWait.attempt(through: reader) { () throws(MVCCError) in
                try advanceSynced(through: min(newest, reader.currentRevision), budget, into: sink)
            }
        }
        if canAdvanceLagging, nextRevision - 1 <= newest { try advanceLagging(budget, into: sink) }
        return canAdvanceSynced || canAdvanceLagging
    }

    /// Whether records have arrived for which `advance` has waited. It has to be called again then.
    package var hasRecordsArrived: Bool {
        syncedWait.isOver && canAdvanceSynced || atDisk.contains(where: \.wait.isOver) && canAdvanceLagging
    }

    private var canAdvanceSynced: Bool {
        floor != nil && nextRevision <= reader.currentRevision && !syncedWait.isPending
    }

    /// Watchers that are being unsynced need revisions that the hub's cursor has not passed yet.
    private var canAdvanceLagging: Bool {
        floor != nil && unsyncing == nil && canGiveTurn
    }

    /// Whether a walk has to end at the next place from which it can go on.
    func isSpent(_ budget: Budget) -> Bool { work >= budget.bytes || reader.isNearMissingRecord }

    /// Whether a walk may go on after the previous pairs that it could not read.
    var mayReadOn: Bool { failedRead == nil && missingPairs?.count ?? 0 < Limits.prefetchedPreviousPairs }

    func notePreviousPair(unread error: MVCCError, at main: Int64) {
        guard error == .notInMemory else { return failedRead = error }
        missingPairs = ((missingPairs?.count ?? 0) + 1, missingPairs?.first ?? main)
    }

    private func advanceSynced(
        through current: Int64, _ budget: Budget, into sink: any WatchSink
    ) throws(MVCCError) {
        guard let floor, nextRevision <= current else { return }
        work = 0
        guard syncedCount > 0 else {
            unsyncing = nil
            nextRevision = current + 1
            return
        }
        if unsyncing != nil { return try unsync(above: floor, budget) }
        var scan = Scan(
            .synced, from: nextRevision, through: min(current, nextRevision + budget.syncedRevisions - 1),
            floor: floor, budget)
        scan.watchersMax = max(Self.crowdMin, Self.backlogEventsMax / Int(current - nextRevision + 1))
        switch try perform(scan, index) {
        case .replaced: rejoin(floor)
        case .heavy: unsyncing = Unsyncing(cursor: Revision(main: nextRevision), through: current)
        case .seen(let last):
            delivering = nextRevision
            nextRevision = last + 1
            if lackingPairs.isEmpty { deliver(into: sink) } else { deliverExceptLacking(into: sink) }
            delivering = .max
        }
    }

    /// A revision is also heavy if as many watchers for each revision that waits would get this many events.
    /// Otherwise many watchers of a busy key would keep the cursor behind, and with it all other watchers.
    private static let backlogEventsMax = 1 << 18
    /// Fewer watchers are never too many.
    private static let crowdMin = 64

    /// For whom the log is walked.
    enum Audience {
        /// Responses name the revision of their events.
        case synced
        /// Responses name the revision up to which the log was read. That of the store would make a client
        /// which resumes behind its last header miss the events in between.
        case lagging

        func includes(_ watcher: Watcher, at main: Int64) -> Bool {
            switch watcher.progress {
            case .lagging(let next), .sweeping(let next): main >= next
            default: main >= watcher.firstRevision
            }
        }
    }

    /// One walk over whole revisions.
    struct Scan {
        let audience: Audience
        let from: Int64
        var through: Int64
        /// Nil if the revisions are not kept for the audience.
        let floor: WatchFloor?
        var budget: Budget
        /// A change with more watchers makes its revision heavy.
        var watchersMax = Int.max
        /// No further revision is begun when the events have this many bytes.
        var room = Int.max
        /// A revision whose events have more bytes is heavy.
        var eventBytesMax = Int.max

        init(_ audience: Audience, from: Int64, through: Int64, floor: WatchFloor?, _ budget: Budget) {
            self.audience = audience
            self.from = from
            self.through = through
            self.floor = floor
            self.budget = budget
        }
    }

    enum ScanEnd {
        /// `deliveries` has the events up to and including this revision.
        case seen(Int64)
        /// Nothing was seen, because the first revision is heavy.
        case heavy
        /// Nothing was seen, because the hub has to `rejoin` first.
        case replaced
    }

    /// What a scan has gathered so far.
    private struct Gathering {
        /// The slots with pending events.
        var touched: [Int] = []
        var bytes = 0
        /// The work at which the present revision is heavy.
        var workMax = 0
        /// What `bytes` was before the present revision.
        var bytesBefore = 0
    }

    /// Gathers the events of the watchers in `index` into `deliveries`. Ends early, between revisions, when
    /// the budget or the room is used up, and before a revision that is heavy or not in memory. For the
    /// synced watchers it goes on without those that are `lackingPairs`.
    func perform(_ scan: Scan, _ index: WatcherIndex) throws(MVCCError) -> ScanEnd {
        let workBefore = work
        (missingPairs, lackingPairs, damagedPair) = (nil, [:], nil)
        var gathering = Gathering()
        var main = scan.from - 1
        var (isWhole, isHeavy) = (true, false)
        let body = { (revision: Revision, isTombstone: Bool, record: borrowing RawSpan) -> Bool in
            if revision.main != main {
                if case .synced = scan.audience { self.collect(&gathering.touched, header: main) }
                isWhole = main < scan.from || !self.isSpent(scan.budget) && gathering.bytes < scan.room
                guard isWhole else { return false }
                main = revision.main
                gathering.workMax = self.work + scan.budget.revisionBytes
                gathering.bytesBefore = gathering.bytes
            }
            isHeavy = !self.visit(main, isTombstone, record, scan, index, &gathering)
            return !isHeavy && (scan.audience == .synced ? self.failedRead == nil : self.mayReadOn)
        }
        func isUnseen(_ key: [UInt8]) -> Bool {
            var slots: [Int] = []
            index.find(key, into: &slots)
            return slots.isEmpty
        }
        do throws(MVCCError) {
            guard
                try reader.changes(
                    from: Revision(main: scan.from), through: scan.through, above: scan.floor,
                    isUnseen: isUnseen, body)
            else { return .replaced }
            if let failure = failedRead.take() { throw failure }
        } catch {
            forget(gathering.touched)
            throw error
        }
        if scan.audience == .synced { missingPairs = nil }
        if let obstacle = missingPairs?.first ?? (isHeavy ? main : nil) {
            forget(gathering.touched)
            if isHeavy, main == scan.from { return .heavy }
            if obstacle == scan.from { throw damagedPair ?? .notInMemory }
            var shorter = scan
            shorter.through = obstacle - 1
            work = workBefore
            return try perform(shorter, index)
        }
        let last = isWhole ? scan.through : main
        collect(&gathering.touched, header: scan.audience == .synced ? main : last)
        return .seen(last)
    }

    /// Reads a change, and puts the watchers of its key into `slotsOfKey`.
    func find(_ record: borrowing RawSpan, in index: WatcherIndex) -> RecordChange? {
        slotsOfKey.removeAll(keepingCapacity: true)
        work += Cost.record
        guard let change = RecordChange(record) else { return nil }
        index.find(change.key, into: &slotsOfKey)
        work += change.key.count + slotsOfKey.count * Cost.lookAtWatcher
        return change
    }

    /// Adds a change to the events of the watchers that watch its key. False if its revision is heavy.
    private func visit(
        _ main: Int64, _ isTombstone: Bool, _ record: borrowing RawSpan, _ scan: Scan, _ index: WatcherIndex,
        _ gathering: inout Gathering
    ) -> Bool {
        guard let change = find(record, in: index) else { return true }
        guard slotsOfKey.count <= scan.watchersMax else { return false }
        // The events are encoded when the first watcher needs them.
        var plain = WatchEvents()
        var withPrevious = WatchEvents()
        let missingBefore = missingPairs?.count
        var left = gathering.workMax - work
        for slot in slotsOfKey where left >= 0 {
            guard let watcher = watchers[slot], watcher.wants(isTombstone: isTombstone),
                scan.audience.includes(watcher, at: main)
            else { continue }
            if watcher.wantsPrevious {
                if scan.audience == .synced, lackingPairs[watcher.id] != nil { continue }
                if withPrevious.isEmpty {
                    withPrevious = WatchEvents(
                        isTombstone: isTombstone, record: record, modRevision: main,
                        previous: previous(of: change, isTombstone: isTombstone, at: main))
                    left -= Cost.previousPair + Cost.encoding + withPrevious.byteCount
                }
                if missingPairs?.count != missingBefore { lackingPairs[watcher.id] = main }
                left -= add(withPrevious, of: main, to: slot, scan.audience, &gathering)
            } else {
                if plain.isEmpty {
                    plain = WatchEvents(
                        isTombstone: isTombstone, record: record, modRevision: main, previous: nil)
                    left -= Cost.encoding + plain.byteCount
                }
                left -= add(plain, of: main, to: slot, scan.audience, &gathering)
            }
        }
        work = gathering.workMax - left
        return left >= 0 && gathering.bytes - gathering.bytesBefore <= scan.eventBytesMax
    }

    /// Returns the work, that of the delivery included.
    private func add(
        _ events: WatchEvents, of main: Int64, to slot: Int, _ audience: Audience,
        _ gathering: inout Gathering
    ) -> Int {
        let size = events.byteCount
        gathering.bytes += size
        if pending[slot].events.isEmpty {
            pending[slot] = PendingEvents(events: events, from: main, to: main)
            gathering.touched.append(slot)
            return Cost.event + (size < limits.sharedEventBytesMin ? size : Cost.step)
        }
        if audience == .lagging, pending[slot].to < main,
            pending[slot].events.byteCount >= limits.watchBatchBytes
        {
            // Between two revisions of a long catch-up: what is gathered becomes a response of its own.
            takePending(of: slot, header: main - 1)
            pending[slot].from = main
        }
        // A first event is shared, and is copied when a second one joins it.
        let copied = size + (pending[slot].events.count == 1 ? pending[slot].events.byteCount : 0)
        pending[slot].events.append(events)
        pending[slot].to = main
        return Cost.event + copied
    }

    private func takePending(of slot: Int, header: Int64) {
        guard let watcher = watchers[slot]?.id else { return }
        var events = WatchEvents()
        swap(&events, &pending[slot].events)
        deliveries.append(
            Delivery(watcher: watcher, from: pending[slot].from, revision: header, events: events))
    }

    /// The pair a change replaced: none for a creation, none when it is compacted. Where it cannot be read
    /// that is noted, and the revision is not delivered.
    private func previous(of change: RecordChange, isTombstone: Bool, at main: Int64) -> [UInt8]? {
        guard change.replacesPair(isTombstone: isTombstone, at: main) else { return nil }
        do {
            // Bytes have no padding.
            return try unsafe reader.record(change.key.span.bytes, at: main - 1, use: .all)
        } catch {
            if error.isDamage { damagedPair = error }
            notePreviousPair(unread: error.isDamage ? .notInMemory : error, at: main)
            return nil
        }
    }

    /// Turns the gathered events of the watchers into deliveries.
    private func collect(_ touched: inout [Int], header: Int64) {
        for slot in touched { takePending(of: slot, header: header) }
        touched.removeAll(keepingCapacity: true)
    }

    private func forget(_ touched: [Int]) {
        for slot in touched { pending[slot].events = WatchEvents() }
        deliveries.removeAll(keepingCapacity: true)
    }

    /// Passes the deliveries to the sink, which may create and cancel watchers meanwhile.
    func deliver(into sink: any WatchSink) {
        var batch: [Delivery] = []
        swap(&batch, &deliveries)
        for index in batch.indices {
            let watcher = batch[index].watcher
            guard let there = live(watcher) else { continue }
            if case .blocked = there.progress { continue }
            watchers[watcher.slot]?.isIdle = false
            var events = WatchEvents()
            swap(&events, &batch[index].events)
            if sink.deliver(watcher, revision: batch[index].revision, events: events) { continue }
            if live(watcher) != nil { block(watcher.slot, at: batch[index].from) }
        }
        batch.removeAll(keepingCapacity: true)
        if deliveries.isEmpty { deliveries = batch }
    }
}

/// What a watch needs of a stored KeyValue.
struct RecordChange {
    var key: [UInt8] = []
    var createRevision: Int64 = 0

    /// Nil when the bytes are no KeyValue; the key space never stores such.
    init?(_ record: borrowing RawSpan) {
        var cursor = WireCursor()
        do {
            while let field = try cursor.next(in: record) {
                switch (field.number, field.value) {
                case (1, .bytes(let at)): key = record.extracting(at).copied()
                case (2, .varint(let number)):
                    createRevision = Int64(bitPattern: number)
                    return
                default: break
                }
            }
        } catch { return nil }
    }

    /// False for the creation of a key.
    func replacesPair(isTombstone: Bool, at main: Int64) -> Bool { isTombstone || createRevision != main }
}
