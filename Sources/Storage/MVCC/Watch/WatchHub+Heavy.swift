import Scheduling

/// Reads revisions that are too much work for one call, in portions.
extension WatchHub {
    /// A walk that takes the watchers of all changed keys out of the synced ones. It begins at
    /// `nextRevision`, which stays there until its end.
    struct Unsyncing {
        var cursor: Revision
        let through: Int64
    }

    /// The way of one watcher through a heavy revision. Its events are read twice: a response begins with its
    /// size, and only a portion of them may be in memory.
    struct HeavyRead {
        static let allSubs = 0..<Int64(UInt32.max)

        let revision: Int64
        /// The sub revisions among which its changes lie.
        let subs: Range<Int64>
        /// Both readings must give the same bytes, whatever is compacted between them.
        let hasPrevious: Bool
        var cursor: Int64
        /// The bytes that the first reading has found, and their `WatchSink.textSize`.
        var size = 0
        var textSize = 0
        /// The bytes that the second reading has delivered; nil during the first.
        var sent: Int?
        /// The bytes from `cursor` on that earlier slices have had.
        var sliced = 0

        init(_ revision: Int64, _ subs: Range<Int64>, hasPrevious: Bool) {
            (self.revision, self.subs, self.hasPrevious) = (revision, subs, hasPrevious)
            cursor = subs.lowerBound
        }

        var hasBegun: Bool { (sent ?? 0) > 0 }
        /// Whether a `Survey` can still save it work.
        var isUnsurveyed: Bool { sent == nil && subs == Self.allSubs }
    }

    func unsync(above floor: WatchFloor, _ budget: Budget) throws(MVCCError) {
        guard let unsyncing else { return }
        let first = nextRevision
        var stop: Revision?
        let body = { (revision: Revision, _: Bool, record: borrowing RawSpan) -> Bool in
            if self.isSpent(budget) {
                stop = revision
                return false
            }
            _ = self.find(record, in: self.index)
            for slot in self.slotsOfKey.suffix(1 + budget.bytes / Cost.step).reversed() {
                // A watcher that has kept up is not ended by a compaction before it has had its turn.
                self.keep(slot, from: first)
                self.lag(slot, from: max(first, self.watchers[slot]?.firstRevision ?? first))
                self.work += Cost.step
            }
            // The next portion finds the other watchers of this change.
            if self.slotsOfKey.count > 1 + budget.bytes / Cost.step { stop = revision }
            return stop == nil
        }
        let isRead = try reader.changes(
            from: unsyncing.cursor, through: unsyncing.through, above: floor, isUnseen: { _ in true }, body)
        guard isRead else { return rejoin(floor) }
        self.unsyncing = stop.map { Unsyncing(cursor: $0, through: unsyncing.through) }
        if stop == nil { nextRevision = unsyncing.through + 1 }
    }

    func beginHeavyRead(of id: WatcherID, at revision: Int64, within subs: Range<Int64>) {
        let hasPrevious = watchers[id.slot]?.wantsPrevious == true && reader.compactedRevision < revision
        heavyReads[id.slot] = HeavyRead(revision, subs, hasPrevious: hasPrevious)
    }

    /// Keeps the next revision of a watcher. Returns the compacted revision, or nil if that is too late.
    private func keepNext(of member: Admitted) -> Int64? {
        let wasKept = isKept(member.slot)
        keep(member.slot, from: member.next)
        let compacted = reader.settledCompaction
        if wasKept || compacted <= member.next { return compacted }
        release(member.slot)
        return nil
    }

    /// Reads one portion of a watcher's heavy read.
    func readHeavy(
        _ member: Admitted, above floor: WatchFloor, _ budget: Budget, into sink: any WatchSink
    ) throws(MVCCError) {
        let (id, header) = (member.id, member.next)
        guard var read = keptRead(of: member) else {
            return end(id, compactRevision: reader.compactedRevision, sink)
        }
        let isWhole = read.cursor == read.subs.lowerBound && !member.takesSlices
        guard let events = try readPortion(&read, of: member, above: floor, budget) else {
            lag(member.slot, from: member.next)
            return rejoin(floor)
        }
        let isRead = read.cursor >= read.subs.upperBound
        if let sent = read.sent.map({ $0 + events.byteCount }) {
            // A compaction at this very revision, begun before it was kept, may have taken a record.
            if sent > read.size || isRead && sent < read.size {
                return end(id, compactRevision: reader.compactedRevision, sink)
            }
            guard read.hasBegun || sink.mayBegin(id, with: events, of: read.size) else {
                return block(member.slot, at: member.next)
            }
            if !read.hasBegun, !events.isEmpty { sink.announce(textSize: read.textSize, for: id) }
            read.sent = sent
            watchers[member.slot]?.isIdle = false
            if !events.isEmpty { sink.deliver(id, revision: header, part: events, of: read.size) }
        } else if isRead, isWhole || read.size + events.byteCount == 0 {
            read.sent = 0
            if !events.isEmpty {
                deliveries.append(Delivery(watcher: id, from: member.next, revision: header, events: events))
                deliver(into: sink)
            }
        } else {
            let textSize = events.isEmpty ? 0 : sink.textSize(of: events, for: id)
            work += textSize
            read.textSize += textSize
            read.size += events.byteCount
            if isRead { (read.cursor, read.sent) = (read.subs.lowerBound, 0) }
        }
        if read.sent == read.size { return settle(id, through: member.next) }
        guard live(id) != nil else { return }
        heavyReads[member.slot] = read
        lag(member.slot, from: member.next)
    }

    /// The heavy read of a watcher, whose records are kept from now on. Nil if a compaction has come first.
    private func keptRead(of member: Admitted) -> HeavyRead? {
        guard let read = heavyReads[member.slot] else { return nil }
        if isKept(member.slot) { return read }
        guard let compacted = keepNext(of: member) else { return nil }
        guard read.hasPrevious, compacted == member.next else { return read }
        return read.hasBegun ? nil : HeavyRead(read.revision, read.subs, hasPrevious: false)
    }

    /// Returns the events from the cursor on, as many as the stream and the budget allow, and moves the
    /// cursor. Nil if the hub has to `rejoin`.
    private func readPortion(
        _ read: inout HeavyRead, of member: Admitted, above floor: WatchFloor, _ budget: Budget
    ) throws(MVCCError) -> WatchEvents? {
        guard let watcher = watchers[member.slot], let range = details[member.slot]?.range else { return nil }
        let (start, end, hasPrevious) = (read.cursor, read.subs.upperBound, read.hasPrevious)
        let room = read.sent == nil ? max(member.room, limits.watchBatchBytes) : read.sliced + member.room
        missingPairs = nil
        var cursor = end
        var events = WatchEvents()
        let body = { (revision: Revision, isTombstone: Bool, record: borrowing RawSpan) -> Bool in
            if revision.sub >= end { return false }
            if revision.sub > start, self.isSpent(budget) || events.byteCount >= room {
                cursor = revision.sub
                return false
            }
            self.work += Cost.record
            // Bytes have no padding.
            guard watcher.wants(isTombstone: isTombstone), let change = RecordChange(record),
                unsafe range.contains(change.key.span.bytes)
            else { return true }
            events.append(
                self.encode(change, revision, isTombstone, record, previousAbove: hasPrevious ? floor : nil))
            return self.mayReadOn
        }
        let from = Revision(main: member.next, sub: start)
        // Bytes have no padding.
        let isUnseen = { (key: [UInt8]) in unsafe !range.contains(key.span.bytes) }
        let isRead = try reader.changes(
            from: from, through: member.next, above: floor, isUnseen: isUnseen, body)
        if let failure = failedRead.take() { throw failure }
        if missingPairs != nil { throw .notInMemory }
        guard isRead else { return nil }
        guard read.sent != nil, member.takesSlices else {
            read.cursor = cursor
            return events
        }
        let slice = events.slice(from: read.sliced, count: member.room)
        read.sliced += slice.byteCount
        if read.sliced >= events.byteCount {
            (read.cursor, read.sliced) = (cursor, read.sliced - events.byteCount)
        }
        return slice
    }

    /// The event of a change; with a floor it has the pair that it replaced.
    private func encode(
        _ change: RecordChange, _ revision: Revision, _ isTombstone: Bool, _ record: borrowing RawSpan,
        previousAbove floor: WatchFloor?
    ) -> WatchEvents {
        if let last = lastLargeEvent, last.revision == revision, last.hasPrevious == (floor != nil) {
            work += last.events.byteCount
            return last.events
        }
        var previous: [UInt8]?
        if let floor, change.replacesPair(isTombstone: isTombstone, at: revision.main) {
            work += Cost.previousPair
            do { previous = try reader.record(change.key, before: revision.main, above: floor) } catch {
                notePreviousPair(unread: error, at: revision.main)
                return WatchEvents()
            }
        }
        let event = WatchEvents(
            isTombstone: isTombstone, record: record, modRevision: revision.main, previous: previous)
        work += Cost.encoding + event.byteCount
        if event.byteCount >= limits.sharedEventBytesMin { lastLargeEvent = (revision, floor != nil, event) }
        return event
    }
}
