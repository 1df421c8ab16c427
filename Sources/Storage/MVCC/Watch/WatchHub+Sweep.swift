import HeapModule
import Scheduling

/// Moves the `Sweep`. It only saves work: each member keeps its own turn, and meets any fault there.
extension WatchHub {
    /// After so many watchers for which the sweep has no place, it goes on without the others.
    private static let refusalsMax = 64

    func advanceSweep(_ budget: Budget, into sink: any WatchSink) throws(MVCCError) {
        var goesOn = !atDisk.contains { $0.isOfSweep && $0.wait.isPending }
        while goesOn, floor != nil, work < budget.bytes {
            if sweep.isEnding, let slot = sweep.members.last {
                dismiss(slot)
                continue
            }
            if sweep.members.isEmpty { sweep.beginRound() }
            let isSurveying = survey?.isDone == false
            var wait = DiskWait()
            do throws(MVCCError) {
                let result = try wait.attempt(through: reader) { () throws(MVCCError) in
                    isSurveying ? try continueSurvey(budget) : try sweepOn(budget, into: sink)
                }
                goesOn = result == true
                guard result == nil else { continue }
                let revision = isSurveying || !lackingPairs.isEmpty ? nil : sweep.cursor
                atDisk.append(TurnsAtDisk(wait: wait, revision: revision, isOfSweep: true))
            } catch {
                (sweep.isEnding, survey) = (true, nil)
                if case .compacted = error { return }
                if error.isDamage { return }
                throw error
            }
        }
    }

    /// Makes a lagging watcher a candidate, unless it is one.
    func offerToSweep(_ id: WatcherID, from next: Int64) {
        guard details[id.slot]?.isCandidate == false, heavyReads[id.slot]?.isUnsurveyed != false else {
            return
        }
        details[id.slot]?.isCandidate = true
        sweep.ahead.insert(Sweep.Candidate(next: next, watcher: id))
    }

    private func dismiss(_ slot: Int) {
        guard let next = laggingCursor(of: slot), let range = details[slot]?.range else {
            fatalError("The sweep has a member that does not lag.")
        }
        work += Cost.step + range.byteCount
        if survey?.isDone == false, survey?.cursor.main == next { survey?.add(range) }
        follow(slot, from: next)
    }

    /// The floor, if it keeps that revision for some watcher.
    private func floor(keeping revision: Int64) -> WatchFloor? { lowestKept <= revision ? floor : nil }

    /// Reads whole revisions for the members. Returns whether there is a reason to go on in this call.
    private func sweepOn(_ budget: Budget, into sink: any WatchSink) throws(MVCCError) -> Bool {
        guard takeCandidates(budget, sink), !sweep.members.isEmpty, let floor else { return false }
        let from = sweep.cursor
        sweep.isEnding = from >= nextRevision
        if sweep.isEnding { return true }
        var scan = Scan(
            .lagging, from: from, through: min(nextRevision, from + budget.revisions) - 1,
            floor: self.floor(keeping: from), budget)
        scan.room = sweep.room
        // Most of such events would be refused. In a heavy read each watcher asks for room first.
        if sweep.members.count > 1 { scan.eventBytesMax = 2 * max(sweep.room, limits.watchBatchBytes) }
        work += Cost.step
        switch try perform(scan, sweep.index) {
        case .replaced: rejoin(floor)
        case .heavy: (sweep.isEnding, survey) = (true, Survey(of: from))
        case .seen(let last):
            let isFull = deliveries.reduce(0) { $0 + $1.events.byteCount } >= scan.room
            sweep.cursor = last + 1
            deliver(into: sink)
            return !isFull
        }
        return true
    }

    /// Lets those join whose cursors lie within the next scan. Returns false if the budget is used up first.
    private func takeCandidates(_ budget: Budget, _ sink: any WatchSink) -> Bool {
        var refusals = 0
        while let candidate = sweep.ahead.min, refusals < Self.refusalsMax,
            sweep.members.isEmpty || candidate.next < sweep.cursor + budget.revisions
        {
            guard work < budget.bytes else { return false }
            work += Cost.record
            let (id, isAlone) = (
                sweep.ahead.removeMin().watcher, sweep.members.isEmpty && sweep.ahead.isEmpty
            )
            guard case .lagging(let next)? = live(id)?.progress, !isAlone else {
                if live(id) != nil { details[id.slot]?.isCandidate = false }
                continue
            }
            if next != candidate.next {
                sweep.ahead.insert(Sweep.Candidate(next: next, watcher: id))
            } else if !sweep.members.isEmpty, next < sweep.cursor {
                sweep.passed.append(candidate)
            } else if !join(id, sink) {
                details[id.slot]?.isCandidate = true
                sweep.passed.append(candidate)
                refusals += 1
            }
        }
        return true
    }

    /// Returns false if the watcher should join, and the sweep has no place for it.
    private func join(_ id: WatcherID, _ sink: any WatchSink) -> Bool {
        details[id.slot]?.isCandidate = false
        guard let member = admit(id, sink), !member.takesSlices, heavyReads[id.slot]?.isUnsurveyed != false,
            let details = details[id.slot]
        else { return true }
        work += details.range.byteCount
        guard sweep.add(member, details) else { return false }
        watchers[id.slot]?.progress = .sweeping(next: member.next)
        return true
    }

    private func continueSurvey(_ budget: Budget) throws(MVCCError) -> Bool {
        guard let (start, index) = survey.map({ ($0.cursor, $0.index) }), let floor else { return false }
        var stop: Revision?
        let body = { (revision: Revision, _: Bool, record: borrowing RawSpan) -> Bool in
            if self.isSpent(budget), revision > start {
                stop = revision
                return false
            }
            _ = self.find(record, in: index)
            for place in self.slotsOfKey { self.survey?.note(revision.sub, at: place) }
            return true
        }
        let isRead = try reader.changes(
            from: start, through: start.main, above: self.floor(keeping: start.main), isUnseen: { _ in true },
            body)
        if !isRead { rejoin(floor) }
        if let stop { survey?.cursor = stop } else { survey?.isDone = true }
        return true
    }
}
