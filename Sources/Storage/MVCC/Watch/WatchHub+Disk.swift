import Scheduling

/// Lets only those watchers wait for the disk whose own records are not in memory.
extension WatchHub {
    /// The turns that wait for one read.
    struct TurnsAtDisk {
        /// While so many reads are under way, all lagging watchers wait for one of them to end.
        static let countMax = 64

        var wait: DiskWait
        /// The revision whose records are missing, if other watchers can tell that they need them too.
        var revision: Int64?
        /// Set if only the previous pairs in this range are.
        var pairs: KeyRange?
        var watchers: [WatcherID] = []
        var isOfSweep = false
    }

    var canGiveTurn: Bool {
        !turns.isEmpty && atDisk.count < TurnsAtDisk.countMax || atDisk.contains(where: \.wait.isOver)
    }

    /// Gives one turn, and sets it aside if it lacks records. A turn whose records have arrived comes first,
    /// so that they are used before the kernel takes them again.
    func attemptTurn(_ step: (WatcherID) throws(MVCCError) -> Void) throws(MVCCError) {
        var arrived = atDisk.firstIndex(where: \.wait.isOver).map { atDisk.remove(at: $0) }
        let resumed = arrived?.watchers.popLast()
        giveTurnsBack(to: arrived?.watchers ?? [])
        guard let id = arrived == nil ? turns.popFirst() : resumed else { return }
        if let place = atDisk.firstIndex(where: { !$0.wait.isOver && needs(id, $0) }) {
            work += Cost.step
            return atDisk[place].watchers.append(id)
        }
        var wait = arrived?.wait ?? DiskWait()
        if try wait.attempt(through: reader, { () throws(MVCCError) in try step(id) }) != nil { return }
        atDisk.append(
            TurnsAtDisk(
                wait: wait, revision: heavyReads[id.slot] == nil ? laggingCursor(of: id.slot) : nil,
                pairs: lackingPairs.isEmpty ? nil : details[id.slot]?.range, watchers: [id]))
    }

    private func needs(_ id: WatcherID, _ read: TurnsAtDisk) -> Bool {
        guard let watcher = live(id), let revision = read.revision, revision == laggingCursor(of: id.slot),
            heavyReads[id.slot] == nil
        else { return false }
        return read.pairs == nil || watcher.wantsPrevious && read.pairs == details[id.slot]?.range
    }

    private func giveTurnsBack(to waiting: [WatcherID]) {
        for id in waiting where live(id) != nil {
            if let lane = details[id.slot]?.lane { turns.append(id, to: lane) }
        }
    }

    func cancelDiskReads() {
        for var waiting in exchange(&atDisk, with: []) {
            waiting.wait.cancel()
            giveTurnsBack(to: waiting.watchers)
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
