import Archive
import Journal
import Net
import Raft
import Recovery
import RunningMember
import Store

/// Takes a member down, and leaves its log as such an end would.
extension Member {
    /// The ways in which a member ends.
    enum Death {
        /// The member ends as by SIGTERM: committed entries are applied and flushed, and the log is closed.
        case stopped
        /// The process is killed.
        case killed
        /// The power of the machine fails.
        case powerless
    }

    /// Takes the member down. A write under way is done, torn or not begun.
    func die(_ death: Death) {
        if waiting.take() != nil, death == .powerless { disk = disk.afterCrash(seed: chance.next()) }
        if let running { observe(running) }
        guard let running else { return }
        running.recorder.isEnding = true
        if death == .stopped { settle(running) }
        (self.running, lastHistory) = (nil, running.membership.history)
        cluster.note("member \(place) goes down: \(death)")
        if running.journal.next != nil, chance.happens(700) {
            // The write stops at one of its steps, or is finished.
            if chance.happens(700) { disk.arm(.crash(step: disk.steps + chance.below(4))) }
            try? write(running)
        }
        disk = death == .powerless ? disk.afterCrash(seed: chance.next()) : disk.afterExit()
        running.loop.end()
    }

    /// The daemon ends itself, because it is unknown what is on its disk. Any other failure is a bug: no disk
    /// of a run loses data unnoticed.
    func end(for failure: MemberFailure) {
        if case .logDamaged(_, let promises) = failure { return healLog(keeping: promises) }
        if case .logLost(let loss) = failure, loss.contradicted != nil, isSuspect { return leaveHistory() }
        if case .logLost = failure, wasDamaged { return healLog(keeping: nil) }
        guard case .logNotWritten = failure else {
            return cluster.referee.fail("member \(place): \(failure)")
        }
        cluster.note("member \(place) stops: its log cannot be written")
        judgeFullVolume()
        die(.powerless)
        cluster.startLater(self)
    }

    /// Takes the member down and removes its database, if its log has everything since a sound snapshot.
    func loseDatabase() {
        die(.powerless)
        guard let log = try? LogOutline(of: directory.wal, disk: disk),
            log.snapshots.map(\.id).contains(where: {
                log.completes($0.index) && ($0 == .zero || isSound(snapshot: $0))
            })
        else { return }
        cluster.note("member \(place) loses its database")
        try? SystemDisk().remove(directory.database)
    }

    private func isSound(snapshot id: EntryID) -> Bool {
        guard (try? snapshots.snapshots())?.contains(id) == true else { return false }
        guard wasDamaged else { return true }
        var reader = try? SnapshotReader(path: snapshots.path(of: id), disk: disk)
        return (try? reader?.verify()) != nil
    }

    /// Finishes the work of each thread, from the first one to the last, as the daemon does.
    private func settle(_ running: Running) {
        // If the log cannot be written or closed, it is left as by a crash.
        try? closeWAL(running)
        wakePeers(running)
        running.workers.apply.work { $0.turn() }
        observe(running)
        flush(running)
        try? running.archive?.timeline.save()
    }

    private func closeWAL(_ running: Running) throws(MemberFailure) {
        tell(ReplicaInput.stop, running)
        running.workers.replica.work { $0.turn(tickLate: nil) }
        observe(running)
        running.switchboard.deliver(.stop, to: running.switchboard.journal)
        while running.journal.next != nil { try write(running) }
        running.journal.takeMail()
        while running.journal.next != nil { try write(running) }
        running.status.walClosed()
    }
}
