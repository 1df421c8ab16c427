import Net
import Raft
import Replication
import RunningMember
import Services
import Store

/// The threads of a member that sleep at a doorbell.
enum SimulatedThread: Int, CaseIterable {
    case replica, journal, catchUp, apply, flush, snapshot, loop, peers, passwords, jobs
}

/// Plays the kernel's scheduler for the daemon's drivers. A thread runs some time after its doorbell has
/// rung, and at no other time, so a wake-up that a driver loses shows as a member that stands still.
extension Member {
    func tell(_ event: Replica.Event, in running: Running) { tell(.event(event), running) }

    func tell(_ input: ReplicaInput, _ running: Running) {
        running.switchboard.deliver(input, to: running.switchboard.replica)
    }

    /// Has to be called after every event.
    func followEvent() {
        guard let running else { return }
        observe(running)
        for (place, bell) in running.bells.enumerated() where !running.isAwake[place] && !bell.isAsleep {
            let thread = SimulatedThread.allCases[place]
            running.isAwake[place] = true
            plan(.wake(running.boot, thread), in: delayOfWaking(thread))
        }
    }

    func delayOfWaking(_ thread: SimulatedThread) -> UInt64 {
        let scenario = cluster.scenario
        return switch thread {
        case .replica: chance.skewed(0, scenario.turnTime)
        case .journal, .peers: chance.skewed(0, scenario.turnTime / 8)
        case .catchUp: chance.skewed(20, scenario.syncTime)
        case .apply: chance.skewed(1, scenario.applyTime)
        case .snapshot: chance.skewed(0, scenario.snapshotTime / 10)
        case .loop: chance.skewed(1, cluster.serving.passTime)
        case .flush, .passwords, .jobs: 0
        }
    }

    func run(_ thread: SimulatedThread, _ running: Running) {
        if let end = thread == .apply ? endOfHang(.apply) : thread == .loop ? endOfHang(.expiry) : nil {
            return cluster.queue.add(.wake(running.boot, thread), at: end)
        }
        if thread != .apply || !running.isApplyPaused { _ = running.bells[thread.rawValue].endSleep() }
        switch thread {
        case .replica: running.workers.replica.work { $0.turn(tickLate: nil) }
        case .journal:
            running.enterJournalThread()
            running.journal?.takeMail()
            return goOnWriting(running)
        case .catchUp: running.catchUp.turn(wasIdle: chance.happens(20))
        case .apply: guard apply(running) else { return }
        case .flush: planFlush(running)
        case .snapshot: minister(running)
        case .loop: running.loop.pass(running)
        case .peers: wakePeers(running)
        case .passwords: running.loop.work(off: running.switchboard.passwords)
        case .jobs: running.loop.work(off: running.switchboard.jobs)
        }
        letSleep(thread, running)
    }

    private func letSleep(_ thread: SimulatedThread, _ running: Running) {
        running.isAwake[thread.rawValue] = false
        _ = running.bells[thread.rawValue].beginSleep()
    }

    func tick(_ running: Running) {
        plan(.tick(running.boot), in: tickInterval)
        running.loop.tick()
        repeatOvertakenSnapshot(running)
        watchVolume(running)
        running.supervision.tick(running)
        guard self.running != nil else { return }
        tell(.connected(Set(linkedPeers.map(\.id))), running)
        running.workers.replica.work { $0.turn(tickLate: .zero) }
        cluster.referee.expect(
            running.status.health.impediment != .expiry || cluster.now < disturbedUntil + 2 * tickInterval,
            "member \(place) finds the expiry of leases stalled, although its event loop runs")
    }

    /// Makes a turn of the apply worker, and then pauses for a backlog. Returns false while it does.
    private func apply(_ running: Running) -> Bool {
        if !running.isApplyPaused { running.workers.apply.work { $0.turn() } }
        let pause = running.links.backlogs.pauseOfApply()
        running.isApplyPaused = pause != nil
        guard let pause else { return true }
        cluster.count(.entriesWaitForBacklog)
        running.switchboard.flushBell.ring()
        plan(.wake(running.boot, .apply), in: pause.delay)
        return false
    }

    private func goOnWriting(_ running: Running) {
        if running.journal?.next == nil { return letSleep(.journal, running) }
        plan(.written(running.boot), in: syncTime())
    }

    /// The disk has finished: the write is durable, or the member stops.
    func finishWrite(_ running: Running) {
        if let end = endOfHang(.disk) { return cluster.queue.add(.written(running.boot), at: end) }
        do { try write(running) } catch { return end(for: error, running) }
        goOnWriting(running)
    }

    /// Lets the journal worker do its next piece of work.
    func write(_ running: Running) throws(MemberFailure) {
        let input = running.journal?.next
        if case .snapshot(let checkpoint) = input { judge(checkpoint: checkpoint.id.index, running) }
        try running.journal?.step()
        guard case .write(let write) = input else { return }
        running.synced = write.entries.last?.index ?? write.snapshot?.id.index ?? running.synced
    }
}
