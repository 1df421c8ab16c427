import MVCC
import Net
import Pacing
import Raft
import RunningMember

/// Plays the flush thread. A transaction is made at once, and the thread then rests for the time it takes.
extension Member {
    /// Plans the next turn, for the mail or for what is due.
    func planFlush(_ running: Running) {
        running.enterFlushThread()
        guard let due = running.switchboard.flush.isEmpty ? running.flush?.due() : .zero else { return }
        let moment = max(Moment(due.delay), running.flushEnds, cluster.now) + 1
        guard moment < running.nextFlush ?? Moment(.max) else { return }
        running.nextFlush = moment
        cluster.queue.add(.flush(running.boot), at: moment)
    }

    /// Puts everything that was applied into the database now, if the WAL has it.
    func flush(_ running: Running) {
        running.switchboard.deliver(.atOnce, to: running.switchboard.flush)
        stepFlush(running)
    }

    func stepFlush(_ running: Running) {
        running.enterFlushThread()
        running.nextFlush = nil
        if running.loop.records.drawsDefragmentation() {
            cluster.count(.databaseIsDefragmented)
            running.switchboard.deliver(.defragment(id: 0), to: running.switchboard.flush)
        }
        if let report = running.flush?.turn() {
            let time = UInt64(cluster.lasting?.flushTime(of: report.bytes, at: self) ?? report.bytes / 2)
            running.flushEnds = max(running.flushEnds, cluster.now) + time + cluster.scenario.syncTime
            checkCompaction(after: report, running)
            cluster.referee.expect(
                report.position ?? 0 <= running.synced?.rawValue ?? .max,
                "the database of member \(place) is ahead of its WAL")
        }
        planFlush(running)
    }

    /// Checks that history does not pile up: a compaction goes on unless a reader or a snapshot needs its
    /// records. The flush that accepts it deletes nothing yet.
    private func checkCompaction(after report: FlushReport, _ running: Running) {
        let isHeldBack = running.holdsImage || running.keyspace.isCompactionHeldBack
        let isIdle = report.hasMore && !isHeldBack && report.deleted == 0 && report.endedCompaction == nil
        running.idleFlushCount = isIdle ? running.idleFlushCount + 1 : 0
        cluster.referee.expect(running.idleFlushCount < 5, "a compaction of member \(place) stands still")
    }
}

extension Scenario {
    /// The counts are so small that a run meets every urgency.
    var flushPolicy: FlushPolicy {
        var policy = FlushPolicy(interval: .microseconds(flushInterval), limit: 200, limits: pacing)
        (policy.longDelay, policy.worthwhileCount) = (policy.shortDelay * 3, 20)
        return policy
    }
}
