import Archive
import RunningMember

/// Starts and ends the threads of a simulated member for the daemon's `MemberAssembly`.
struct SimulatedRunner: ThreadRunner {
    let member: Member
    let running: Running

    /// The thread first runs after a time that is drawn, so any other may have worked before it.
    func start(_ thread: MemberThread) {
        for each in SimulatedThread.playing(thread) {
            let delay = member.chance.skewed(0, delayMax(of: each))
            running.isAwake[each.rawValue] = true
            member.plan(.wake(running.boot, each), in: delay + member.delayOfWaking(each))
        }
    }

    /// No client waits for the first turn of some threads, so those may begin when the member already works.
    private func delayMax(of thread: SimulatedThread) -> UInt64 {
        let scenario = member.cluster.scenario
        return [.flush, .snapshot].contains(thread) ? 4 * scenario.tick : scenario.applyTime
    }

    /// The thread does the rest of its work at once.
    func join(_ thread: MemberThread) throws(MemberFailure) {
        switch thread {
        // The calls that are under way lose their connections, and nobody waits for the work of the others.
        case .loops, .pools, .maintenance, .background: break
        case .replica: running.workers.replica.work { $0.turn(tickLate: nil) }
        case .snapshot: running.snapshots.turn()
        case .peers: member.wakePeers(running)
        case .catchUp: running.catchUp.turn(wasIdle: false)
        case .journal:
            running.enterJournalThread()
            while running.journal?.next != nil { try member.write(running) }
            running.journal?.takeMail()
            while running.journal?.next != nil { try member.write(running) }
        case .apply: running.workers.apply.work { $0.turn() }
        case .flush: repeat { member.stepFlush(running) } while running.flush?.hasEnded == false
        case .archive: try? running.archive?.timeline.save()
        }
        member.observe(running)
    }
}

extension SimulatedThread {
    fileprivate static func playing(_ thread: MemberThread) -> [SimulatedThread] {
        switch thread {
        case .loops: [.loop]
        case .peers: [.peers]
        case .catchUp: [.catchUp]
        case .flush: [.flush]
        case .snapshot: [.snapshot]
        case .journal: [.journal]
        case .apply: [.apply]
        case .replica: [.replica]
        case .pools: [.passwords, .jobs]
        case .maintenance, .background, .archive: []
        }
    }
}
