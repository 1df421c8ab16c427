import Journal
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
        if isHealing && isSuspect || isLeftOut { return }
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
        guard let work = running.keyspace.unflushedWork else { return }
        // The counts are so small that a run meets every urgency.
        var policy = FlushPolicy(interval: .microseconds(cluster.scenario.flushInterval), limit: 200)
        (policy.longDelay, policy.worthwhileCount) = (policy.shortDelay * 3, 20)
        planFlush(running, within: UInt64(policy.delay(at: policy.urgency(of: work)) / .microseconds(1)))
    }

    private func planFlush(_ running: Running, within delay: UInt64) {
        guard delay < running.nextFlush?.delay ?? .max else { return }
        let wait = chance.between(delay / 2, delay + 1)
        running.nextFlush = (cluster.now + wait, delay)
        plan(.flush(running.boot), in: wait)
    }

    func flush(_ running: Running) {
        running.nextFlush = nil
        let records = running.keyspace.unflushedRecordCount
        running.flusher.compactionPagesMax = disk.pacer.with { $0.compactionPages(beside: records) }
        do {
            let report = try running.flusher.flush()
            let rest = pause { $0.flushed(records: records, compactedPages: report.compactedPages, at: $1) }
            checkCompaction(after: report, running)
            if report.hasMore { planFlush(running, within: cluster.scenario.flushInterval + rest) }
        } catch {
            cluster.referee.fail("member \(place) cannot flush: \(error)")
        }
    }

    /// Checks that history does not pile up: a compaction goes on unless a reader or a snapshot needs its
    /// records. The flush that accepts it deletes nothing yet.
    private func checkCompaction(after report: FlushReport, _ running: Running) {
        let isHeldBack = running.image != nil || running.keyspace.isCompactionHeldBack
        let isIdle = report.hasMore && !isHeldBack && report.deleted == 0 && report.endedCompaction == nil
        running.idleFlushCount = isIdle ? running.idleFlushCount + 1 : 0
        cluster.referee.expect(running.idleFlushCount < 5, "a compaction of member \(place) stands still")
    }
}
