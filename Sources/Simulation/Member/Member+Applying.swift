import MVCC
import MemberCore
import Raft
import Store

/// Drives the apply worker, and does the work of the daemon's flush thread.
extension Member {
    /// A turn of the apply worker. It applies everything that it was given until then.
    func apply(_ running: Running) {
        running.isApplyPlanned = false
        let inputs = running.applying
        running.applying.removeAll(keepingCapacity: true)
        apply(inputs, running)
        running.applyWorker.endTurn(applied: now, into: &running.outbox)
        deliver(running)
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
        if isHealing, isSuspect { return }
        do {
            let state = try ObservedState(running.store, reader: running.reader)
            cluster.referee.compare(state, of: id, at: running.machine.consistentIndex)
        } catch {
            cluster.referee.fail("member \(place) cannot be read: \(error)")
        }
    }

    // The database.

    func planFlush(_ running: Running) {
        if running.keyspace.isOverfull { flush(running) }
        guard !running.isFlushPlanned else { return }
        running.isFlushPlanned = true
        let interval = cluster.scenario.flushInterval
        plan(.flush(running.boot), in: chance.between(interval / 2, interval))
    }

    func flush(_ running: Running) {
        running.isFlushPlanned = false
        do {
            if try running.flusher.flush().hasMore { planFlush(running) }
        } catch {
            cluster.referee.fail("member \(place) cannot flush: \(error)")
        }
    }
}
