import Journal
import MVCC
import MemberCore
import Raft
import Store

/// Drives the apply worker.
extension Member {
    /// Wakes the apply worker, unless it pauses for a backlog.
    func wakeApply(_ running: Running) {
        if !running.isApplyPaused { apply(running) }
        if running.isAheadOfWAL { cluster.tormentor.isAheadOfWAL(running, in: cluster) }
        let (wasPaused, pause) = (running.isApplyPaused, running.backlogs.pauseOfApply())
        running.isApplyPaused = pause != nil
        guard wasPaused || pause != nil else { return }
        cluster.count(.entriesWaitForBacklog)
        planFlush(running)
        running.isApplyPlanned = true
        plan(.apply(running.boot), in: pause?.delay ?? 0)
    }

    /// A turn of the apply worker. It applies everything that it was given until then.
    func apply(_ running: Running) {
        running.isApplyPlanned = false
        let inputs = running.applying
        running.applying.removeAll(keepingCapacity: true)
        apply(inputs, running)
        running.applyWorker.endTurn(applied: now, into: &running.outbox)
        deliver(running)
        cluster.lasting?.checker.applied(by: self, running)
    }

    func apply(_ inputs: [ApplyInput], _ running: Running) {
        for input in inputs where cluster.referee.violation == nil {
            do { try running.applyWorker.take(input, at: now, into: &running.outbox) } catch {
                return end(for: error)
            }
            archive(input, running)
            deliver(running)
            switch input {
            case .committed:
                running.appliesSinceCompared += 1
                if running.appliesSinceCompared >= cluster.scenario.appliesPerCompare { compare(running) }
            case .restore(let metadata):
                tokensLost = cluster.now
                cluster.note("member \(place) has installed the snapshot at \(metadata.id.index.rawValue)")
                compare(running)
            case .readable, .stop: break
            }
        }
    }

    /// Gives the whole state to the referee.
    func compare(_ running: Running) {
        running.appliesSinceCompared = 0
        // It serves nothing before it has compared its state.
        if isHealing && isSuspect || isLeftOut || hasFlippedBit { return }
        do {
            let state = try ObservedState(running.store, reader: running.reader)
            cluster.referee.compare(state, of: id, at: running.machine.consistentIndex)
        } catch {
            cluster.referee.fail("member \(place) cannot be read: \(error)")
        }
    }
}
