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
        if death == .stopped {
            // If the log cannot be written or closed, the member ends there, as by a crash.
            try? running.assembly.stop(on: SimulatedRunner(member: self, running: running))
            observe(running)
        }
        (self.running, lastHistory) = (nil, running.membership.history)
        cluster.note("member \(place) goes down: \(death)")
        if running.journal?.next != nil, chance.happens(700) {
            // The write stops at one of its steps, or is finished.
            if chance.happens(700) { disk.arm(.crash(step: disk.steps + chance.below(4))) }
            try? write(running)
        }
        disk = death == .powerless ? disk.afterCrash(seed: chance.next()) : disk.afterExit()
        running.loop.end()
    }

    /// Does what the daemon's `FailurePolicy` says, if the run has given the failure a cause. Any other is a
    /// bug: no disk of a run loses data unnoticed.
    func end(for failure: MemberFailure, _ running: Running) {
        guard hasCause(failure) else { return cluster.referee.fail("member \(place): \(failure)") }
        switch running.failurePolicy.consequence(of: failure) {
        case .heal(let damage): heal(damage)
        case .exit: exit(for: failure)
        }
    }

    private func hasCause(_ failure: MemberFailure) -> Bool {
        switch failure {
        case .logDamaged, .logNotWritten: true
        case .logLost(let loss): wasDamaged || loss.contradicted != nil && isSuspect
        default: false
        }
    }

    /// systemd starts it again, unless its operator has to decide.
    private func exit(for failure: MemberFailure) {
        cluster.note("member \(place) exits: \(failure)")
        if case .logNotWritten = failure {
            judgeFullVolume()
            // It is unknown what is on the disk.
            die(.powerless)
        } else {
            die(.killed)
        }
        guard case .logLost(let loss) = failure, loss.contradicted != nil else {
            return cluster.startLater(self)
        }
        lastAdvice = .forceOrGiveUp
        refuse("it has another history")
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
}
