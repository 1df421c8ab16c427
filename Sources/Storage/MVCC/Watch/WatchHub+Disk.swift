/// Lets only those watchers wait for the disk whose own records are not in memory.
extension WatchHub {
    /// The turns or the survey that wait for one read.
    struct TurnsAtDisk {
        /// While so many reads are under way, all lagging watchers wait for one of them to end.
        static let countMax = 64

        var wait: DiskWait
        let turns: [DrawnTurn]
        let survey: Survey?
    }

    var canGiveTurn: Bool {
        survey != nil || hasTurns && atDisk.count < TurnsAtDisk.countMax
            || atDisk.contains(where: \.wait.isOver)
    }

    /// Runs one step for lagging watchers, and sets those aside for which it lacks records. A turn whose
    /// records have arrived is passed to the step, so that they are used before the kernel takes them again.
    func attemptTurn(_ step: (DrawnTurn?) throws(MVCCError) -> Void) throws(MVCCError) {
        var (wait, resumed) = (DiskWait(), DrawnTurn?.none)
        if survey == nil, let place = atDisk.firstIndex(where: \.wait.isOver) {
            let arrived = atDisk.remove(at: place)
            (wait, resumed, survey) = (arrived.wait, arrived.turns.first, arrived.survey)
            unusedTurns += arrived.turns.dropFirst()
        }
        let isDone = try wait.attempt(through: reader) { () throws(MVCCError) in try step(resumed) } != nil
        if isDone { return }
        atDisk.append(
            TurnsAtDisk(wait: wait, turns: exchange(&stalledTurns, with: []), survey: survey.take()))
    }

    /// Whether a scan that has ended with `notInMemory` would have done so for this member alone.
    func lacksRecords(_ member: Admitted, in scan: Scan) -> Bool {
        lackingPairs.isEmpty ? member.next == scan.from : lackingPairs[member.turn.watcher] != nil
    }

    /// Gives the watchers that wait for the disk their turns back.
    func cancelDiskReads() {
        for var waiting in exchange(&atDisk, with: []) {
            waiting.wait.cancel()
            unusedTurns += waiting.turns + (waiting.survey?.members.map(\.turn) ?? [])
        }
    }

    /// Delivers a scan of the synced watchers. Those that are `lackingPairs` read on by themselves.
    func deliverExceptLacking(into sink: any WatchSink) {
        deliveries.removeAll { $0.from == lackingPairs[$0.watcher] }
        deliver(into: sink)
        // The order of a dictionary would differ between two runs of a simulation.
        for (watcher, next) in lackingPairs.sorted(by: { $0.key.slot < $1.key.slot })
        where live(watcher)?.progress == .synced {
            keep(watcher.slot, from: next)
            lag(watcher.slot, from: next)
            sink.waitsForDisk(watcher)
        }
    }
}
