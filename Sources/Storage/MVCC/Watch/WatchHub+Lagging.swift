import Scheduling

/// Gives lagging watchers their turns, in which each reads for itself.
extension WatchHub {
    /// A lagging watcher whose stream has room.
    struct Admitted {
        let id: WatcherID
        let next: Int64
        let room: Int
        /// See `WatchSink.takesSlices`.
        let takesSlices: Bool

        var slot: Int { id.slot }
    }

    /// The sweep gets up to three quarters of the work. The turns get the rest, so that a client is served
    /// whatever the others in the sweep ask for.
    func advanceLagging(_ budget: Budget, into sink: any WatchSink) throws(MVCCError) {
        var (budget, shared) = (budget, budget)
        shared.bytes -= budget.bytes / 4
        work = 0
        try advanceSweep(shared, into: sink)
        work = min(work, shared.bytes)
        repeat {
            guard let floor, canGiveTurn else { break }
            try attemptTurn { id throws(MVCCError) in try giveTurn(to: id, above: floor, &budget, into: sink)
            }
        } while work < budget.bytes && budget.revisions > 0
        if turns.isEmpty, atDisk.isEmpty { (lastLargeEvent, survey) = (nil, nil) }
    }

    private func giveTurn(
        to id: WatcherID, above floor: WatchFloor, _ budget: inout Budget, into sink: any WatchSink
    ) throws(MVCCError) {
        if live(id) != nil { details[id.slot]?.hasTurn = false }
        guard let member = admit(id, sink) else { return }
        do throws(MVCCError) {
            if heavyReads[id.slot] == nil, !member.takesSlices, survey?.cursor.main != member.next,
                try readOn(member, above: floor, &budget, into: sink)
            {
                return
            }
            if heavyReads[id.slot] == nil {
                beginHeavyRead(of: id, at: member.next, within: HeavyRead.allSubs)
            }
            try readHeavy(member, above: floor, budget, into: sink)
        } catch .notInMemory {
            details[id.slot]?.hasTurn = true
            lag(id.slot, from: member.next)
            throw .notInMemory
        } catch {
            // A client knows how to go on without compacted history, and so without a damaged record.
            if error.isDamage { return end(id, compactRevision: nextRevision, sink) }
            lag(id.slot, from: member.next)
            // The next turn finds out about a compaction or a replacement of the state.
            guard case .compacted = error else { throw error }
        }
    }

    /// Returns nil if there is nothing to read for the watcher now.
    func admit(_ id: WatcherID, _ sink: any WatchSink) -> Admitted? {
        work += Cost.step
        guard live(id) != nil, let next = laggingCursor(of: id.slot) else { return nil }
        if next >= nextRevision {
            follow(id.slot, from: next)
            return nil
        }
        let room = sink.room(for: id)
        if room == 0 {
            block(id.slot, at: next)
        } else if next < reader.compactedRevision, !isKept(id.slot) {
            end(id, compactRevision: reader.compactedRevision, sink)
        } else if useSurvey(for: id, at: next) {
            return Admitted(id: id, next: next, room: room, takesSlices: sink.takesSlices(id))
        }
        return nil
    }

    /// Narrows the heavy read of a watcher. Returns false if it has no change in that revision, and has
    /// passed it.
    private func useSurvey(for id: WatcherID, at next: Int64) -> Bool {
        if let read = heavyReads[id.slot], read.revision != next { heavyReads[id.slot] = nil }
        guard survey != nil, heavyReads[id.slot]?.isUnsurveyed != false, let range = details[id.slot]?.range,
            let subs = survey?.subs(of: range, in: next)
        else { return true }
        if subs.isEmpty { settle(id, through: next) } else { beginHeavyRead(of: id, at: next, within: subs) }
        return !subs.isEmpty
    }

    func end(_ id: WatcherID, compactRevision: Int64, _ sink: any WatchSink) {
        cancel(id)
        sink.compacted(id, compactRevision: compactRevision)
    }

    /// Reads whole revisions for a watcher. Returns false, and leaves it as it is, if its next one is heavy.
    private func readOn(
        _ member: Admitted, above floor: WatchFloor, _ budget: inout Budget, into sink: any WatchSink
    ) throws(MVCCError) -> Bool {
        var index = WatcherIndex()
        if let range = details[member.slot]?.range { index.insert(member.slot, range) }
        var scan = Scan(
            .lagging, from: member.next, through: min(nextRevision, member.next + budget.revisions) - 1,
            floor: isKept(member.slot) ? floor : nil, budget)
        scan.room = member.room
        switch try perform(scan, index) {
        case .heavy: return false
        case .replaced:
            lag(member.slot, from: member.next)
            rejoin(floor)
        case .seen(let last):
            budget.revisions -= last - member.next + 1
            deliver(into: sink)
            settle(member.id, through: last)
        }
        return true
    }

    /// Lets a watcher go on for which the log was read up to and including `last`, unless it is blocked.
    func settle(_ id: WatcherID, through last: Int64) {
        guard live(id) != nil else { return }
        heavyReads[id.slot] = nil
        guard laggingCursor(of: id.slot) != nil else { return }
        if details[id.slot]?.hasKeptUp != true { release(id.slot) }
        follow(id.slot, from: last + 1)
    }
}
