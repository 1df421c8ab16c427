import Scheduling

/// Gives lagging watchers their turns.
extension WatchHub {
    struct DrawnTurn {
        let number: Int
        let watcher: WatcherID
        let lane: Lane
    }

    /// A watcher whose turn has come, and whose stream has room.
    struct Admitted {
        let turn: DrawnTurn
        let next: Int64
        let room: Int
        /// See `WatchSink.takesSlices`.
        let takesSlices: Bool

        var slot: Int { turn.watcher.slot }
    }

    /// Lagging watchers for which the log is read together.
    private struct Party {
        static let membersMax = 1024
        /// The turns that may be passed over in the search for members.
        static let missesMax = 64
        /// The members of one stream that watch the same keys. With more, each would get too little of the
        /// stream's room to make a response of.
        static let duplicatesMax = 64

        private struct WatchedKeys: Hashable {
            let stream: UInt64
            let start: [UInt8]
        }

        private(set) var members: [Admitted] = []
        private(set) var index = WatcherIndex()
        /// The room of their streams together.
        private(set) var room = 0
        private var streams: Set<UInt64> = []
        private var duplicates: [WatchedKeys: Int] = [:]

        /// False if it has too many duplicates here.
        mutating func add(_ member: Admitted, _ details: WatcherDetails) -> Bool {
            let kind = WatchedKeys(stream: details.stream, start: details.range.start)
            duplicates[kind, default: 0] += 1
            guard duplicates[kind, default: 0] <= Self.duplicatesMax else { return false }
            members.append(member)
            index.insert(member.slot, details.range)
            if streams.insert(details.stream).inserted { room += member.room }
            return true
        }
    }

    var hasTurns: Bool { !turns.isEmpty || !unusedTurns.isEmpty }

    private func drawTurn() -> DrawnTurn? {
        for turn in unusedTurns.sorted(by: { $0.number > $1.number }) {
            turns.prepend((turn.watcher, turn.lane), to: turn.lane)
        }
        unusedTurns = []
        drawnCount += 1
        return turns.popFirst().map { DrawnTurn(number: drawnCount, watcher: $0.watcher, lane: $0.lane) }
    }

    func advanceLagging(_ budget: Budget, into sink: any WatchSink) throws(MVCCError) {
        work = 0
        var budget = budget
        repeat {
            guard let floor, canGiveTurn else { break }
            try attemptTurn { resumed throws(MVCCError) in
                try giveTurn(resumed, above: floor, &budget, into: sink)
            }
        } while work < budget.bytes && budget.revisions > 0
        if !hasTurns { lastLargeEvent = nil }
    }

    private func giveTurn(
        _ resumed: DrawnTurn?, above floor: WatchFloor, _ budget: inout Budget, into sink: any WatchSink
    ) throws(MVCCError) {
        var readers = survey?.members ?? []
        do throws(MVCCError) {
            if survey != nil { return try continueSurvey(above: floor, budget) }
            guard let turn = resumed ?? drawTurn(), let first = admit(turn, sink) else { return }
            readers = [first]
            if isCompacted(first) {
                endCompacted(first, sink)
            } else if heavyReads[first.slot] != nil {
                try readHeavy(first, above: floor, budget, into: sink)
            } else if first.takesSlices {
                beginSurvey(of: first.next, for: [first])
            } else {
                try readOn(from: first, above: floor, &budget, into: sink)
            }
        } catch {
            guard error.isDamage else { throw error }
            endBeforeDamage(readers, sink)
        }
    }

    /// Ends the watchers that need a damaged record, and no others. Their clients know how to go on without
    /// compacted history.
    private func endBeforeDamage(_ members: [Admitted], _ sink: any WatchSink) {
        for member in members where live(member.turn.watcher) != nil {
            cancel(member.turn.watcher)
            sink.compacted(member.turn.watcher, compactRevision: nextRevision)
        }
    }

    /// Returns nil, and ends the turn, if there is nothing to read for its watcher.
    private func admit(_ turn: DrawnTurn, _ sink: any WatchSink) -> Admitted? {
        work += Cost.step
        let slot = turn.watcher.slot
        guard case .lagging(let next)? = live(turn.watcher)?.progress else { return nil }
        if next >= nextRevision {
            follow(slot, from: next)
            return nil
        }
        let room = sink.room(for: turn.watcher)
        if room > 0 {
            return Admitted(turn: turn, next: next, room: room, takesSlices: sink.takesSlices(turn.watcher))
        }
        block(slot, at: next)
        return nil
    }

    private func isCompacted(_ member: Admitted) -> Bool {
        member.next < reader.compactedRevision && !isKept(member.slot)
    }

    /// Ends a watcher and its turn.
    func endCompacted(_ member: Admitted, _ sink: any WatchSink) {
        cancel(member.turn.watcher)
        sink.compacted(member.turn.watcher, compactRevision: reader.compactedRevision)
    }

    /// Reads whole revisions for a watcher, and for those behind it whose cursors lie on the way.
    private func readOn(
        from first: Admitted, above floor: WatchFloor, _ budget: inout Budget, into sink: any WatchSink
    ) throws(MVCCError) {
        let span = first.next...min(nextRevision - 1, first.next + budget.revisions - 1)
        let party = formParty(first, within: span, sink)
        var scan = Scan(
            .lagging, from: span.lowerBound, through: span.upperBound,
            floor: isKept(first.slot) ? floor : nil, budget)
        scan.room = party.room
        // Most of such events would be refused. In a heavy read each watcher asks for room first.
        if party.members.count > 1 { scan.eventBytesMax = 2 * max(party.room, limits.watchBatchBytes) }
        let end: ScanEnd
        do { end = try perform(scan, party.index) } catch {
            for member in party.members {
                let isStalled = error == .notInMemory && lacksRecords(member, in: scan)
                if isStalled { stalledTurns.append(member.turn) } else { unusedTurns.append(member.turn) }
            }
            // A compaction has come since the watcher was admitted. Its next turn ends it.
            if case .compacted = error { return }
            guard error.isDamage else { throw error }
            return endBeforeDamage(party.members.filter { lacksRecords($0, in: scan) }, sink)
        }
        switch end {
        case .replaced:
            unusedTurns += party.members.map(\.turn)
            rejoin(floor)
        case .heavy: beginSurvey(of: first.next, for: party.members)
        case .seen(let last):
            budget.revisions -= last - first.next + 1
            deliver(into: sink)
            for member in party.members { settle(member, through: last) }
        }
    }

    private func formParty(_ first: Admitted, within span: ClosedRange<Int64>, _ sink: any WatchSink) -> Party
    {
        var party = Party()
        var missed: [DrawnTurn] = []
        if let details = details[first.slot] { _ = party.add(first, details) }
        for _ in 1..<Party.membersMax {
            guard missed.count < Party.missesMax, let turn = drawTurn() else { break }
            guard let member = admit(turn, sink), let details = details[member.slot] else { continue }
            let fits = span.contains(member.next) && heavyReads[member.slot] == nil && !isCompacted(member)
            if !fits || member.takesSlices || !party.add(member, details) { missed.append(turn) }
        }
        unusedTurns += missed
        return party
    }

    /// Ends the turn of a watcher for which the log was read up to and including `last`.
    func settle(_ member: Admitted, through last: Int64) {
        guard member.next <= last else { return unusedTurns.append(member.turn) }
        guard case .lagging? = live(member.turn.watcher)?.progress else { return }
        if details[member.slot]?.hasKeptUp != true { release(member.slot) }
        follow(member.slot, from: last + 1)
    }
}
